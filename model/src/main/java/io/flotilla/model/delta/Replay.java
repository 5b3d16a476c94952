package io.flotilla.model.delta;

import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.BrokerRemoved;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.GroupConfigsSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import java.util.List;
import java.util.Optional;

/** Applies records to images. */
public final class Replay {
    private Replay() {}

    /**
     * Applies the records in order, leaving the revision unchanged. Consecutive records of one topic update the image's
     * maps only once.
     *
     * @throws IllegalArgumentException if a record refers to an unknown topic
     */
    public static MetadataImage all(MetadataImage image, List<MetadataRecord> records) {
        MetadataImage current = image;
        TopicImage topic = null;
        for (MetadataRecord record : records) {
            Optional<TopicId> of = topicChangedBy(record);
            if (topic != null && !of.equals(Optional.of(topic.id()))) {
                current = with(current, topic);
                topic = null;
            }
            if (of.isEmpty()) {
                current = one(current, record);
            } else {
                topic = changed(topic == null ? topic(current, of.get()) : topic, record);
            }
        }
        return topic == null ? current : with(current, topic);
    }

    /** The existing topic that a record modifies; empty for other records. */
    private static Optional<TopicId> topicChangedBy(MetadataRecord record) {
        if (record instanceof PartitionSet set) {
            return Optional.of(set.topic());
        }
        return record instanceof TopicConfigSet set ? Optional.of(set.topic()) : Optional.empty();
    }

    /**
     * Applies one record, leaving the revision unchanged.
     *
     * @throws IllegalArgumentException if the record refers to an unknown topic
     */
    public static MetadataImage one(MetadataImage image, MetadataRecord record) {
        Optional<TopicId> topic = topicChangedBy(record);
        if (topic.isPresent()) {
            return with(image, changed(topic(image, topic.get()), record));
        } else if (record instanceof BrokerSet set) {
            return image.withBrokers(image.brokers().with(set.broker()));
        } else if (record instanceof BrokerRemoved removed) {
            return image.withBrokers(image.brokers().without(removed.brokerId()));
        } else if (record instanceof TopicCreated created) {
            return image.withTopics(image.topics().with(TopicImage.empty(created.name(), created.id())));
        } else if (record instanceof TopicRemoved removed) {
            return image.withTopics(image.topics().without(removed.id()));
        } else if (record instanceof BrokerConfigSet set) {
            return image.withBrokerConfigs(image.brokerConfigs().with(set.brokerId(), set.key(), set.value()));
        } else if (record instanceof GroupConfigsSet set) {
            return image.withGroupConfigs(set.group(), set.overrides());
        } else if (record instanceof AclSet set) {
            return image.withSecurity(image.security().withAcl(set.acl(), set.present()));
        } else if (record instanceof ScramCredentialSet set) {
            return image.withSecurity(image.security().withCredential(set.user(), set.credential()));
        } else if (record instanceof QuotaSet set) {
            return image.withSecurity(image.security().withQuota(set.key(), set.value()));
        } else if (record instanceof ProducerIdsReserved reserved) {
            return image.withNextProducerId(reserved.next());
        } else if (record instanceof ResponseCached cached) {
            return image.withRequests(image.requests().with(cached.requestId(), cached.response()));
        } else if (record instanceof FeatureLevelSet set) {
            return image.withFeatureLevel(set.level());
        } else if (record instanceof ClusterIdSet named) {
            return image.withCluster(named.clusterId(), named.historyId());
        }
        throw new IllegalArgumentException("unknown record " + record);
    }

    private static TopicImage topic(MetadataImage image, TopicId id) {
        return image.topics()
                .withId(id)
                .orElseThrow(() -> new IllegalArgumentException("there is no topic with id " + id));
    }

    private static TopicImage changed(TopicImage topic, MetadataRecord record) {
        if (record instanceof PartitionSet set) {
            return topic.withPartition(set.partition(), set.state());
        } else if (record instanceof TopicConfigSet set) {
            return topic.withConfig(set.key(), set.value());
        }
        throw new IllegalArgumentException(record + " is not an update of an existing topic");
    }

    private static MetadataImage with(MetadataImage image, TopicImage topic) {
        return image.withTopics(image.topics().with(topic));
    }
}
