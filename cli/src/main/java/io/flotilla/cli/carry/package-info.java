/**
 * The carry-file command: produces a text file, kills a node midway and compares what consumers read. It must not know
 * the server: it uses only Flotilla's and Kafka's public client APIs.
 */
@NullMarked
package io.flotilla.cli.carry;

import org.jspecify.annotations.NullMarked;
