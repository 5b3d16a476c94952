package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.QuorumNode;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.NodeCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;

/** Handles DescribeQuorum. Reports Raft indexes as offsets, and terms as epochs. */
public record QuorumHandler(KafkaContext context) {
    private static final short NODES_VERSION = 2;

    public CompletionStage<DescribeQuorumResponseData> describe(KafkaRequest request, CallContext caller) {
        return context.apis()
                .metadata()
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance(), caller)
                .thenApply(quorum -> new DescribeQuorumResponseData()
                        .setErrorMessage(null)
                        .setNodes(nodes(request.version() >= NODES_VERSION ? quorum.getVotersList() : List.of()))
                        .setTopics(List.of(new DescribeQuorumResponseData.TopicData()
                                .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                                .setPartitions(List.of(new DescribeQuorumResponseData.PartitionData()
                                        .setErrorMessage(null)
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

    private static NodeCollection nodes(List<QuorumNode> voters) {
        var nodes = new NodeCollection();
        for (QuorumNode voter : voters) {
            Endpoint endpoint = Endpoint.parse(voter.getEndpoint());
            var node = new Node().setNodeId(voter.getNodeId());
            node.listeners()
                    .add(new Listener().setName("RAFT").setHost(endpoint.host()).setPort(endpoint.port()));
            nodes.add(node);
        }
        return nodes;
    }
}
