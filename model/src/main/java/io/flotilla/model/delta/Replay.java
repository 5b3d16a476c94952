package io.flotilla.model.delta;

import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.BrokerRemoved;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.GroupConfigsSet;
import io.flotilla.model.delta.MetadataRecord.MirrorSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.MetadataRecord.PromotedTopicDeleted;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.delta.MetadataRecord.RemoteGenerationsSet;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.delta.MetadataRecord.TopicTieringSet;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Applies records to images. */
public final class Replay {
    private Replay() {}

    /**
     * Applies the records in order, leaving the revision unchanged. Consecutive partitions of one topic update the
     * image's maps only once.
     *
     * @throws IllegalArgumentException if a record refers to an unknown topic
     */
    public static MetadataImage all(MetadataImage image, List<MetadataRecord> records) {
        MetadataImage current = image;
        int next = 0;
        while (next < records.size()) {
            if (records.get(next) instanceof PartitionSet first) {
                Map<Integer, PartitionState> partitions = new LinkedHashMap<>();
                while (next < records.size()
                        && records.get(next) instanceof PartitionSet set
                        && set.topic().equals(first.topic())) {
                    partitions.put(set.partition(), set.state());
                    next++;
                }
                current = withPartitions(current, first.topic(), partitions);
            } else {
                current = one(current, records.get(next++));
            }
        }
        return current;
    }

    /**
     * Applies one record, leaving the revision unchanged.
     *
     * @throws IllegalArgumentException if the record refers to an unknown topic
     */
    public static MetadataImage one(MetadataImage image, MetadataRecord record) {
        if (record instanceof PartitionSet set) {
            return withPartitions(image, set.topic(), Map.of(set.partition(), set.state()));
        } else if (record instanceof TopicConfigSet set) {
            return image.withTopics(
                    image.topics().with(topic(image, set.topic()).withConfig(set.key(), set.value())));
        } else if (record instanceof BrokerSet set) {
            return image.withBrokers(image.brokers().with(set.broker()));
        } else if (record instanceof BrokerRemoved removed) {
            return image.withBrokers(image.brokers().without(removed.brokerId()));
        } else if (record instanceof TopicCreated created) {
            return image.withTopics(
                    image.topics().with(TopicImage.empty(created.name(), created.id(), created.autoCreated())));
        } else if (record instanceof TopicRemoved removed) {
            return image.withTopics(image.topics().without(removed.id()));
        } else if (record instanceof BrokerConfigSet set) {
            return image.withBrokerConfigs(image.brokerConfigs().with(set.brokerId(), set.key(), set.value()));
        } else if (record instanceof GroupConfigsSet set) {
            return image.withGroupConfigs(set.group(), set.overrides());
        } else if (record instanceof MirrorSet set) {
            return withMirror(image, set);
        } else if (record instanceof PromotedTopicDeleted deleted) {
            return withDeletedTopic(image, deleted);
        } else if (record instanceof TopicMirrorSet set) {
            return image.withTopics(
                    image.topics().with(topic(image, set.topic()).withMirror(set.state())));
        } else if (record instanceof RemoteGenerationsSet set) {
            return image.withRemote(set.generations());
        } else if (record instanceof TopicRestoreSet set) {
            return image.withTopics(
                    image.topics().with(topic(image, set.topic()).withRestore(set.state())));
        } else if (record instanceof TopicTieringSet set) {
            return image.withTopics(
                    image.topics().with(topic(image, set.topic()).withTiering(set.change())));
        } else if (record instanceof AclSet set) {
            return image.withSecurity(image.security().withAcl(set.acl(), set.present(), set.copiedFrom()));
        } else if (record instanceof ScramCredentialSet set) {
            return image.withSecurity(image.security().withCredential(set.user(), set.credential()));
        } else if (record instanceof QuotaSet quota) {
            return image.withSecurity(image.security().withQuota(quota.key(), quota.value()));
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

    private static MetadataImage withMirror(MetadataImage image, MirrorSet set) {
        Mirror old = image.mirrors().get(set.name());
        return image.withMirror(
                set.name(),
                set.mirror().map(mirror -> old == null ? mirror : mirror.withDeletedTopics(old.deletedTopics())));
    }

    private static MetadataImage withDeletedTopic(MetadataImage image, PromotedTopicDeleted deleted) {
        Mirror mirror = image.mirrors().get(deleted.mirror());
        if (mirror == null) {
            throw new IllegalArgumentException("a record refers to the unknown mirror " + deleted.mirror());
        }
        return image.withMirror(
                mirror.name(),
                Optional.of(mirror.withDeletedTopics(mirror.deletedTopics().plus(deleted.topic()))));
    }

    private static TopicImage topic(MetadataImage image, TopicId id) {
        return image.topics()
                .withId(id)
                .orElseThrow(() -> new IllegalArgumentException("there is no topic with id " + id));
    }

    private static MetadataImage withPartitions(
            MetadataImage image, TopicId id, Map<Integer, PartitionState> byNumber) {
        return image.withTopics(image.topics().withPartitions(topic(image, id), byNumber));
    }
}
