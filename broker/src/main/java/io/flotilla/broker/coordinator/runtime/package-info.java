/**
 * Runs state machines that are replayed from an internal topic: one shard for each partition that this broker leads.
 * The runtime loads a shard, appends the records of its operations, and responds once they are committed (R18). Must
 * not know any feature that runs on it, nor gRPC, threads or files.
 */
@NullMarked
package io.flotilla.broker.coordinator.runtime;

import org.jspecify.annotations.NullMarked;
