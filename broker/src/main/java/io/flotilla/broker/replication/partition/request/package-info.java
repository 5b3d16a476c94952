/**
 * The parameters, results and callbacks of client requests to a partition. Must not know how they are served, or any
 * wire format.
 */
@NullMarked
package io.flotilla.broker.replication.partition.request;

import org.jspecify.annotations.NullMarked;
