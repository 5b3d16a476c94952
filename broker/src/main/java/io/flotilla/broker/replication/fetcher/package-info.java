/**
 * The follower's side of replication: one stream per leader broker, shared by all partitions. Carries requests and
 * responses, and makes no decisions about logs. Only the Grpc classes may use gRPC.
 */
@NullMarked
package io.flotilla.broker.replication.fetcher;

import org.jspecify.annotations.NullMarked;
