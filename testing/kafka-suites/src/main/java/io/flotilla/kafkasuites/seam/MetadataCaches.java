package io.flotilla.kafkasuites.seam;

import io.flotilla.kafkasuites.cluster.Broker;
import java.io.IOException;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** Fills Kafka's metadata cache from a broker's Metadata response. */
final class MetadataCaches {
    private MetadataCaches() {}

    static KRaftMetadataCache of(Broker broker) throws IOException {
        MetadataResponseData response = broker.metadata();
        MetadataDelta delta =
                new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord()
                .setName(MetadataVersion.FEATURE_NAME)
                .setFeatureLevel(MetadataVersion.latestProduction().featureLevel()));
        broker.cluster().brokers().forEach(each -> delta.replay(registration(each, response)));
        for (var topic : response.topics()) {
            delta.replay(new TopicRecord().setName(topic.name()).setTopicId(topic.topicId()));
            for (var partition : topic.partitions()) {
                delta.replay(new PartitionRecord()
                        .setTopicId(topic.topicId())
                        .setPartitionId(partition.partitionIndex())
                        .setLeader(partition.leaderId())
                        .setLeaderEpoch(partition.leaderEpoch())
                        .setReplicas(partition.replicaNodes())
                        .setIsr(partition.isrNodes()));
            }
        }
        var cache = new KRaftMetadataCache(broker.config().nodeId(), () -> KRaftVersion.KRAFT_VERSION_0);
        cache.setImage(delta.apply(MetadataProvenance.EMPTY));
        return cache;
    }

    private static RegisterBrokerRecord registration(Broker broker, MetadataResponseData response) {
        var listed = response.brokers().find(broker.config().nodeId());
        var record = new RegisterBrokerRecord()
                .setBrokerId(broker.config().nodeId())
                .setFenced(listed == null)
                .setRack(listed == null ? null : listed.rack());
        broker.ports()
                .forEach((name, port) -> record.endPoints()
                        .add(new RegisterBrokerRecord.BrokerEndpoint()
                                .setName(name)
                                .setHost("localhost")
                                .setPort(port)));
        return record;
    }
}
