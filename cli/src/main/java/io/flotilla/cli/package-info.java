/**
 * The flotilla command: Kafka's tool names and flags on top of the client. Must not duplicate the server's decisions.
 */
@NullMarked
package io.flotilla.cli;

import org.jspecify.annotations.NullMarked;
