package io.flotilla.kafka.api.share;

import com.google.common.primitives.Shorts;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;

/**
 * Builds a ShareFetch or ShareAcknowledge response. It has only the partitions that are new in the session, or have
 * records, errors or acknowledgements. Used by one thread at a time.
 */
final class ShareResponses {
    private final KafkaContext context;
    private final String group;
    private final Map<Uuid, Map<Integer, PartitionData>> topics = new LinkedHashMap<>();
    private final Map<Integer, LiveBroker> leaders = new TreeMap<>();

    ShareResponses(KafkaContext context, String group) {
        this.context = context;
        this.group = group;
    }

    private PartitionData partition(PartitionId id) {
        return topics.computeIfAbsent(TopicIds.toUuid(id.topic()), topic -> new LinkedHashMap<>())
                .computeIfAbsent(
                        id.partition(),
                        index -> new PartitionData()
                                .setPartitionIndex(index)
                                .setRecords(MemoryRecords.EMPTY)
                                .setCurrentLeader(noLeader()));
    }

    /** The default names broker 0, to which franz-go would move after any error. */
    private static ShareFetchResponseData.LeaderIdAndEpoch noLeader() {
        return new ShareFetchResponseData.LeaderIdAndEpoch().setLeaderId(-1).setLeaderEpoch(-1);
    }

    void include(PartitionId id) {
        partition(id);
    }

    /**
     * @param acquired in offset order
     * @param batchSize a range that has this many records ends with their batch
     */
    void setRecords(PartitionId id, MemoryRecords batches, List<Acquisition.Delivery> acquired, int batchSize) {
        Iterator<MutableRecordBatch> later = batches.batchIterator();
        long batchEnd = 0;
        List<AcquiredRecords> runs = partition(id).setRecords(batches).acquiredRecords();
        AcquiredRecords run = null;
        for (Acquisition.Delivery record : acquired) {
            short count = Shorts.saturatedCast(record.deliveryCount());
            boolean startsBatch = record.offset() >= batchEnd;
            while (record.offset() >= batchEnd && later.hasNext()) {
                batchEnd = later.next().nextOffset();
            }
            if (run == null
                    || run.lastOffset() + 1 != record.offset()
                    || run.deliveryCount() != count
                    || (startsBatch && record.offset() - run.firstOffset() >= batchSize)) {
                run = new AcquiredRecords().setFirstOffset(record.offset()).setDeliveryCount(count);
                runs.add(run);
            }
            run.setLastOffset(record.offset());
        }
    }

    void setFailed(PartitionId id, FlotillaError error) {
        Errors code = KafkaErrors.ofShareFetch(error);
        if (code == Errors.UNKNOWN_SERVER_ERROR) { // the client does not show the message
            context.warn("Rejected a fetch of share group '" + group + "': " + error.message());
        }
        partition(id).setErrorCode(code.code()).setErrorMessage(KafkaErrors.message(error));
        maybeAddLeader(id, code);
    }

    void setAcknowledged(PartitionId id, Optional<FlotillaError> error) {
        Errors code = error.map(KafkaErrors::ofShareAcknowledge).orElse(Errors.NONE);
        partition(id)
                .setAcknowledgeErrorCode(code.code())
                .setAcknowledgeErrorMessage(error.map(KafkaErrors::message).orElse(null));
        maybeAddLeader(id, code);
    }

    /** KIP-951. */
    private void maybeAddLeader(PartitionId id, Errors code) {
        if (code == Errors.NOT_LEADER_OR_FOLLOWER) {
            MetadataImage image = context.image();
            var hint = partition(id).currentLeader();
            image.topics()
                    .partition(id)
                    .ifPresent(state -> LiveBroker.find(image, state.leader(), context.listener())
                            .ifPresent(leader -> {
                                hint.setLeaderId(leader.id()).setLeaderEpoch(state.leaderEpoch());
                                leaders.put(leader.id(), leader);
                            }));
        }
    }

    ShareFetchResponseData toFetchResponse() {
        var response = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(lockMs());
        topics.forEach((topic, partitions) -> response.responses()
                .add(new ShareFetchableTopicResponse()
                        .setTopicId(topic)
                        .setPartitions(List.copyOf(partitions.values()))));
        leaders.values()
                .forEach(leader -> response.nodeEndpoints()
                        .add(new ShareFetchResponseData.NodeEndpoint()
                                .setNodeId(leader.id())
                                .setHost(leader.host())
                                .setPort(leader.port())
                                .setRack(leader.rack())));
        return response;
    }

    ShareAcknowledgeResponseData toAcknowledgeResponse() {
        var response = new ShareAcknowledgeResponseData().setAcquisitionLockTimeoutMs(lockMs());
        topics.forEach((topic, partitions) -> response.responses()
                .add(new ShareAcknowledgeTopicResponse()
                        .setTopicId(topic)
                        .setPartitions(partitions.values().stream()
                                .map(ShareResponses::acknowledged)
                                .toList())));
        leaders.values()
                .forEach(leader -> response.nodeEndpoints()
                        .add(new ShareAcknowledgeResponseData.NodeEndpoint()
                                .setNodeId(leader.id())
                                .setHost(leader.host())
                                .setPort(leader.port())
                                .setRack(leader.rack())));
        return response;
    }

    private static ShareAcknowledgeResponseData.PartitionData acknowledged(PartitionData partition) {
        return new ShareAcknowledgeResponseData.PartitionData()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(partition.acknowledgeErrorCode())
                .setErrorMessage(partition.acknowledgeErrorMessage())
                .setCurrentLeader(new ShareAcknowledgeResponseData.LeaderIdAndEpoch()
                        .setLeaderId(partition.currentLeader().leaderId())
                        .setLeaderEpoch(partition.currentLeader().leaderEpoch()));
    }

    private int lockMs() {
        return context.image().shareGroupConfig(group).lockMs();
    }
}
