/**
 * The carry-file command: produces a text file, kills a node midway and compares what consumers read. Uses the cluster
 * only through its client APIs.
 */
@NullMarked
package io.flotilla.chaos.carry;

import org.jspecify.annotations.NullMarked;
