package io.flotilla.broker.replication.fetcher;

import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ReplicaAnswer;
import io.flotilla.proto.internal.v1.ReplicaEpochQuestion;
import io.flotilla.proto.internal.v1.ReplicaFetch;
import io.flotilla.proto.internal.v1.ReplicaPosition;
import io.flotilla.proto.internal.v1.ReplicaReport;
import io.flotilla.proto.internal.v1.ReplicaStop;
import io.flotilla.proto.internal.v1.ReplicaSuspicion;
import io.flotilla.proto.v1.TrashCause;

/** Converts replication requests and responses to and from messages, for both ends of a replica stream. */
public final class ReplicaMessages {
    private ReplicaMessages() {}

    /** Throws IllegalArgumentException for a malformed topic id. */
    public static PartitionId partition(ReplicaPosition position) {
        return new PartitionId(Ids.topic(position.getTopicId()), position.getPartition());
    }

    /** Throws IllegalArgumentException for an unknown request type. */
    public static ReplicaRequest request(ReplicaPosition position) {
        return new ReplicaRequest(
                position.getLeaderEpoch(),
                position.getLogRevision(),
                position.getSession(),
                position.getSeenRound(),
                requestType(position));
    }

    private static ReplicaRequestType requestType(ReplicaPosition position) {
        return switch (position.getWishCase()) {
            case FETCH -> fetch(position.getFetch());
            case EPOCH -> new ReplicaRequestType.EpochEndOf(position.getEpoch().getAskedEpoch());
            case REPORT -> report(position.getReport());
            case STOP -> new ReplicaRequestType.Stop();
            case WISH_NOT_SET -> throw new IllegalArgumentException("a replica position has no request type");
        };
    }

    private static ReplicaRequestType report(ReplicaReport report) {
        return report.hasSuspicion()
                ? new ReplicaRequestType.CorruptionReport(report.getSuspicion().getOffset(), report.getReportedOffset())
                : new ReplicaRequestType.Report(report.getReportedOffset());
    }

    private static ReplicaRequestType fetch(ReplicaFetch fetch) {
        return new ReplicaRequestType.Fetch(
                fetch.getLogEndOffset(),
                fetch.getReportedOffset(),
                fetch.getLastEpoch(),
                fetch.getLogStartOffset(),
                fetch.getMaxBytes(),
                Math.max(1, fetch.getMaxResponses()),
                fetch.getCleanedOffset());
    }

    public static ReplicaPosition position(PartitionId partition, ReplicaRequest params) {
        ReplicaPosition.Builder position = ReplicaPosition.newBuilder()
                .setTopicId(Ids.bytes(partition.topic()))
                .setPartition(partition.partition())
                .setLeaderEpoch(params.leaderEpoch())
                .setLogRevision(params.logRevision())
                .setSession(params.session())
                .setSeenRound(params.seenRound());
        if (params.type() instanceof ReplicaRequestType.Fetch fetch) {
            position.setFetch(ReplicaFetch.newBuilder()
                    .setLogEndOffset(fetch.logEnd())
                    .setReportedOffset(fetch.reportedOffset())
                    .setLastEpoch(fetch.lastEpoch())
                    .setLogStartOffset(fetch.logStart())
                    .setMaxBytes(fetch.maxBytes())
                    .setMaxResponses(fetch.maxResponses())
                    .setCleanedOffset(fetch.cleanedOffset()));
        } else if (params.type() instanceof ReplicaRequestType.EpochEndOf epoch) {
            position.setEpoch(ReplicaEpochQuestion.newBuilder().setAskedEpoch(epoch.requestedEpoch()));
        } else if (params.type() instanceof ReplicaRequestType.Report report) {
            position.setReport(ReplicaReport.newBuilder().setReportedOffset(report.reportedOffset()));
        } else if (params.type() instanceof ReplicaRequestType.CorruptionReport suspicion) {
            position.setReport(ReplicaReport.newBuilder()
                    .setReportedOffset(suspicion.reportedOffset())
                    .setSuspicion(ReplicaSuspicion.newBuilder().setOffset(suspicion.offset())));
        } else {
            position.setStop(ReplicaStop.getDefaultInstance());
        }
        return position.build();
    }

    public static ReplicaAnswer response(PartitionId partition, ReplicaResponseHeader header, int batchesBytes) {
        ReplicaAnswer.Builder response = ReplicaAnswer.newBuilder()
                .setTopicId(Ids.bytes(partition.topic()))
                .setPartition(partition.partition())
                .setLeaderEpoch(header.leaderEpoch())
                .setSession(header.session())
                .setFetchOffset(header.fetchOffset())
                .setHighWatermark(header.highWatermark())
                .setLogStartOffset(header.logStart())
                .setRound(header.round())
                .setBatchesBytes(batchesBytes)
                .setFetchContinues(header.fetchContinues())
                .setMarkerCleanupOffset(header.markerCleanupOffset())
                .setTrashEndOffset(header.trashMark().end())
                .setTrashCause(header.trashMark().cause());
        if (header.diverging() != null) {
            response.setDiverging(epochEnd(header.diverging()));
        }
        if (header.epochEnd() != null) {
            response.setEpochEnd(epochEnd(header.epochEnd()));
        }
        if (header.producerSnapshot() != null) {
            response.setProducerSnapshot(
                    ByteString.copyFrom(header.producerSnapshot().duplicate()));
        }
        if (header.error() != null) {
            response.setError(Errors.toMessage(header.error()));
        }
        return response.build();
    }

    /** Throws IllegalArgumentException for a malformed topic id. */
    public static PartitionId partition(ReplicaAnswer response) {
        return new PartitionId(Ids.topic(response.getTopicId()), response.getPartition());
    }

    public static ReplicaResponseHeader header(ReplicaAnswer response) {
        return new ReplicaResponseHeader(
                response.getLeaderEpoch(),
                response.getSession(),
                response.getFetchOffset(),
                response.getHighWatermark(),
                response.getLogStartOffset(),
                response.getRound(),
                response.hasDiverging() ? epochEnd(response.getDiverging()) : null,
                response.hasEpochEnd() ? epochEnd(response.getEpochEnd()) : null,
                response.hasError() ? Errors.ofMessage(response.getError()) : null,
                response.getProducerSnapshot().isEmpty()
                        ? null
                        : response.getProducerSnapshot().asReadOnlyByteBuffer(),
                response.getFetchContinues(),
                response.getMarkerCleanupOffset(),
                response.getTrashCause() == TrashCause.UNRECOGNIZED || response.getTrashEndOffset() == 0
                        ? TrashMark.NONE
                        : new TrashMark(response.getTrashEndOffset(), response.getTrashCause()));
    }

    private static io.flotilla.proto.internal.v1.EpochEnd epochEnd(EpochEnd end) {
        return io.flotilla.proto.internal.v1.EpochEnd.newBuilder()
                .setEpoch(end.epoch())
                .setEndOffset(end.endOffset())
                .build();
    }

    private static EpochEnd epochEnd(io.flotilla.proto.internal.v1.EpochEnd end) {
        return new EpochEnd(end.getEpoch(), end.getEndOffset());
    }
}
