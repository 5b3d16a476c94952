/**
 * A broker's replica of a partition: role changes, validation order, fsync scheduling and log failures. A partition
 * runs on one loop thread and receives all its dependencies through its constructor, so the simulator runs the same
 * code. Must not know gRPC or generated messages, create threads or open files.
 */
@NullMarked
package io.flotilla.broker.replication.partition;

import org.jspecify.annotations.NullMarked;
