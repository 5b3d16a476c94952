/**
 * The controller's replicated state machine: a metadata image and a command in, records and a response out. This
 * package and its subpackages use no Raft, gRPC, clock or thread; times, ids and seeds are part of the command.
 */
@NullMarked
package io.flotilla.quorum.command;

import org.jspecify.annotations.NullMarked;
