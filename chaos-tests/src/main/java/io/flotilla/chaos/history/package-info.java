/**
 * The record of client operations and faults, as JSON lines. Depends on neither the cluster nor the checker, so that a
 * history can be checked offline.
 */
@NullMarked
package io.flotilla.chaos.history;

import org.jspecify.annotations.NullMarked;
