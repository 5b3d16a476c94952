package io.flotilla.model.delta;

import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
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
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.delta.MetadataRecord.TopicTieringSet;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.SecurityImage;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Converts an image to records. Replaying them on the empty image restores it, except for the revision. */
public final class Snapshot {
    private Snapshot() {}

    /** Hands every record of the image to the sink, in an order that can be replayed. */
    public static void records(MetadataImage image, Consumer<MetadataRecord> sink) {
        sections(image).forEach(section -> section.accept(sink));
    }

    /** The same records, of which it holds only one topic's at a time. */
    public static Iterator<MetadataRecord> iterator(MetadataImage image) {
        return sections(image).<MetadataRecord>mapMulti(Consumer::accept).iterator();
    }

    private static Stream<Consumer<Consumer<MetadataRecord>>> sections(MetadataImage image) {
        Stream<Consumer<Consumer<MetadataRecord>>> topics =
                image.topics().byName().values().stream().map(topic -> sink -> topic(topic, sink));
        return Stream.concat(
                Stream.concat(Stream.of(sink -> beforeTopics(image, sink)), topics),
                Stream.of(sink -> afterTopics(image, sink)));
    }

    private static void beforeTopics(MetadataImage image, Consumer<MetadataRecord> sink) {
        if (image.bootstrapped()) {
            sink.accept(new ClusterIdSet(image.clusterId(), image.historyId()));
            sink.accept(new FeatureLevelSet(image.featureLevel()));
        }
        for (BrokerRegistration broker : image.brokers().all()) {
            sink.accept(new BrokerSet(broker));
        }
        image.brokerConfigs()
                .byBroker()
                .forEach((broker, configs) -> configs.forEach(
                        (key, value) -> sink.accept(new BrokerConfigSet(broker, key, Optional.of(value)))));
    }

    private static void afterTopics(MetadataImage image, Consumer<MetadataRecord> sink) {
        image.groupConfigs().forEach((group, overrides) -> sink.accept(new GroupConfigsSet(group, overrides)));
        image.mirrors().forEach((name, mirror) -> {
            sink.accept(new MirrorSet(name, Optional.of(mirror)));
            mirror.deletedTopics().forEach(topic -> sink.accept(new PromotedTopicDeleted(name, topic)));
        });
        if (!image.remote().equals(RemoteGenerations.NONE)) {
            sink.accept(new RemoteGenerationsSet(image.remote()));
        }
        SecurityImage security = image.security();
        security.acls().stream().forEach(acl -> sink.accept(new AclSet(acl, true, security.copiedFrom(acl))));
        security.credentials().forEach((user, keys) -> sink.accept(new ScramCredentialSet(user, Optional.of(keys))));
        security.quotas().forEach((key, value) -> sink.accept(new QuotaSet(key, Optional.of(value))));
        sink.accept(new ProducerIdsReserved(image.nextProducerId()));
        for (UUID request : image.requests().oldestFirst()) {
            sink.accept(new ResponseCached(
                    request, image.requests().response(request).orElseThrow()));
        }
    }

    private static void topic(TopicImage topic, Consumer<MetadataRecord> sink) {
        sink.accept(new TopicCreated(topic.name(), topic.id(), topic.autoCreated()));
        if (topic.tiering().isEnabled()) {
            sink.accept(new TopicTieringSet(topic.id(), topic.tiering()));
        }
        topic.restore().ifPresent(state -> sink.accept(new TopicRestoreSet(topic.id(), state)));
        if (topic.mirror().isPresent()) {
            sink.accept(new TopicMirrorSet(topic.id(), topic.mirror()));
        }
        for (Map.Entry<String, String> config : topic.configs().entrySet()) {
            sink.accept(new TopicConfigSet(topic.id(), config.getKey(), Optional.of(config.getValue())));
        }
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            sink.accept(
                    new PartitionSet(topic.id(), partition, topic.partitions().get(partition)));
        }
    }
}
