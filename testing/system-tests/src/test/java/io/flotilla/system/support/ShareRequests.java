package io.flotilla.system.support;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;

/** One share group member's requests for partition 0 of a topic. */
public record ShareRequests(String group, String member, String topic, Uuid topicId) {
    public ShareGroupHeartbeatRequestData heartbeat(int epoch) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setMemberEpoch(epoch)
                .setSubscribedTopicNames(epoch == 0 ? List.of(topic) : null);
    }

    /** Waits up to 10 s for records, in the acquire mode record_limit. */
    public ShareFetchRequestData fetch(int epoch, int recordsMax, Range... acks) {
        var partition = new ShareFetchRequestData.FetchPartition();
        for (Range ack : acks) {
            partition
                    .acknowledgementBatches()
                    .add(new ShareFetchRequestData.AcknowledgementBatch()
                            .setFirstOffset(ack.first)
                            .setLastOffset(ack.last)
                            .setAcknowledgeTypes(ack.types));
        }
        var wanted = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
        wanted.partitions().add(partition);
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setMaxRecords(recordsMax)
                .setBatchSize(recordsMax)
                .setShareAcquireMode((byte) 1)
                .setMaxBytes(0);
        request.topics().add(wanted);
        return recordsMax == 0
                ? request
                : request.setMaxWaitMs(10_000).setMinBytes(1).setMaxBytes(1 << 20);
    }

    public ShareAcknowledgeRequestData acknowledge(int epoch, Range... acks) {
        var partition = new ShareAcknowledgeRequestData.AcknowledgePartition();
        for (Range ack : acks) {
            partition
                    .acknowledgementBatches()
                    .add(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                            .setFirstOffset(ack.first)
                            .setLastOffset(ack.last)
                            .setAcknowledgeTypes(ack.types));
        }
        var wanted = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topicId);
        wanted.partitions().add(partition);
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch);
        request.topics().add(wanted);
        return request;
    }

    /** An acknowledgement batch. The types are 0 gap, 1 accept, 2 release, 3 reject and 4 renew. */
    public record Range(long first, long last, List<Byte> types) {
        public static Range of(long first, long last, int... types) {
            return new Range(
                    first,
                    last,
                    IntStream.of(types).mapToObj(type -> (byte) type).toList());
        }
    }

    /** Each acquired record as its offset, '#' and its delivery count. */
    public static List<String> acquired(ShareFetchResponseData response) {
        return response.responses().stream()
                .flatMap(each -> each.partitions().stream())
                .flatMap(partition -> partition.acquiredRecords().stream())
                .flatMap(run -> LongStream.rangeClosed(run.firstOffset(), run.lastOffset())
                        .mapToObj(offset -> offset + "#" + run.deliveryCount()))
                .toList();
    }
}
