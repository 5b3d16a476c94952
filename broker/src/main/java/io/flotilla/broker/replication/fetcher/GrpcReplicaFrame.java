package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import java.nio.ByteBuffer;

/**
 * A message from a leader, with its batches unparsed.
 *
 * @param fields the message without its batches
 * @param batches the encoded batches (protobuf field 1), not yet validated
 * @param message holds the batches; the receiver closes it
 * @param defect the parse error, or empty
 */
record GrpcReplicaFrame(FetchReplicaResponse fields, ByteBuffer batches, MessagePool.Lease message, String defect) {}
