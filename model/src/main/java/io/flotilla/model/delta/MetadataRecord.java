package io.flotilla.model.delta;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramUser;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.pcollections.TreePSet;

/** One decided change to the metadata. An image changes only by applying records in order. */
public sealed interface MetadataRecord {
    /** Sets the cluster id at bootstrap, or a new history id after a recovery from a lost majority. */
    record ClusterIdSet(String clusterId, String historyId) implements MetadataRecord {}

    /** The cluster's feature level changed. */
    record FeatureLevelSet(int level) implements MetadataRecord {}

    /** A broker registered, or its registration changed. */
    record BrokerSet(BrokerRegistration broker) implements MetadataRecord {}

    /** A dynamic broker config was set, or deleted if the value is empty. */
    record BrokerConfigSet(int brokerId, String key, Optional<String> value) implements MetadataRecord {}

    /** A broker is no longer part of the cluster. */
    record BrokerRemoved(int brokerId) implements MetadataRecord {}

    /** A topic was created; its configs and partitions follow as separate records. */
    record TopicCreated(String name, TopicId id, boolean autoCreated) implements MetadataRecord {
        public TopicCreated(String name, TopicId id) {
            this(name, id, false);
        }
    }

    /** A topic was deleted, with its configs and partitions. */
    record TopicRemoved(TopicId id) implements MetadataRecord {}

    /** A topic's config was set, or unset when there is no value. */
    record TopicConfigSet(TopicId topic, String key, Optional<String> value) implements MetadataRecord {}

    /** A partition was created or changed; this is its whole state. */
    record PartitionSet(TopicId topic, int partition, PartitionState state) implements MetadataRecord {}

    /** A group's configs changed; these are all of its overrides. */
    record GroupConfigsSet(String group, Map<String, String> overrides) implements MetadataRecord {}

    /** The cluster's generations in the object store changed. */
    record RemoteGenerationsSet(RemoteGenerations generations) implements MetadataRecord {}

    /** A topic's tiering began or ended, or one of its partitions had an unclean election. */
    record TopicTieringSet(TopicId topic, TopicTiering change) implements MetadataRecord {}

    /** A topic's restore began, or is complete. */
    record TopicRestoreSet(TopicId topic, TopicRestore state) implements MetadataRecord {}

    /** A mirror was created or changed, or deleted if it is empty. A change keeps its deleted topics. */
    record MirrorSet(String name, Optional<Mirror> mirror) implements MetadataRecord {
        public MirrorSet {
            mirror = mirror.map(set -> set.withDeletedTopics(TreePSet.empty()));
        }
    }

    /** Adds a name to {@link Mirror#deletedTopics}. */
    record PromotedTopicDeleted(String mirror, String topic) implements MetadataRecord {}

    /** A topic's mirror state changed, or was removed if it is empty. */
    record TopicMirrorSet(TopicId topic, Optional<TopicMirror> state) implements MetadataRecord {}

    /** An ACL was added or removed. */
    record AclSet(Acl acl, boolean present, String copiedFrom) implements MetadataRecord {
        public AclSet(Acl acl, boolean present) {
            this(acl, present, "");
        }
    }

    /** A user's credential was set, or removed when there is none. */
    record ScramCredentialSet(ScramUser user, Optional<ScramCredential> credential) implements MetadataRecord {}

    /** A quota was set, or removed when there is no value. */
    record QuotaSet(QuotaKey key, Optional<Number> value) implements MetadataRecord {}

    /** Producer ids below {@code next} have been allocated. */
    record ProducerIdsReserved(long next) implements MetadataRecord {}

    /** Caches the response to an administrative request, for retries. */
    record ResponseCached(UUID requestId, byte[] response) implements MetadataRecord {}
}
