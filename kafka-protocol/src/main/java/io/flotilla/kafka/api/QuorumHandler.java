package io.flotilla.kafka.api;

import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.QuorumNode;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;

/** Handles DescribeQuorum. Raft indexes take the place of offsets, and terms that of epochs. */
record QuorumHandler(KafkaContext context) {
    CompletionStage<DescribeQuorumResponseData> describe(CallContext caller) {
        return context.apis()
                .metadata()
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance(), caller)
                .thenApply(quorum -> new DescribeQuorumResponseData()
                        .setTopics(List.of(new DescribeQuorumResponseData.TopicData()
                                .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                                .setPartitions(List.of(new DescribeQuorumResponseData.PartitionData()
                                        .setLeaderId(quorum.getLeaderId())
                                        .setLeaderEpoch((int) quorum.getLeaderEpoch())
                                        .setHighWatermark(quorum.getHighWatermark())
                                        .setCurrentVoters(states(quorum.getVotersList()))
                                        .setObservers(states(quorum.getObserversList())))))));
    }

    private static List<ReplicaState> states(List<QuorumNode> nodes) {
        return nodes.stream()
                .map(node -> new ReplicaState().setReplicaId(node.getNodeId()).setLogEndOffset(node.getLogEndIndex()))
                .toList();
    }
}
