package io.flotilla.broker.request.api.metadata;

import com.google.protobuf.ByteString;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.WatchResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Splits a snapshot or a delta into messages of bounded size, built as they are sent. Owned by its watcher. */
final class WatchMessages {
    /** Keeps a message far below the 4 MiB that stock clients accept. */
    private static final int PARTITIONS_MAX = 5_000;

    private static final int TOPICS_MAX = 1_000;

    private final WatchResponse.Builder fields;
    private final Iterator<Entry> topics;
    private final int partitions;

    /** @param field encodes a topic, or its changed partitions, as a field of a WatchResponse */
    record Entry(int partitions, Supplier<ByteString> field) {
        static Entry of(TopicImage topic, EncodedTopics encoded) {
            return new Entry(
                    topic.partitions().size(), () -> encoded.asField(WatchResponse.TOPICS_FIELD_NUMBER, topic));
        }
    }

    /**
     * @param fields the first message without its topics
     * @param partitions at least as many as the entries have
     */
    WatchMessages(WatchResponse.Builder fields, Stream<Entry> topics, int partitions) {
        this.fields = fields;
        this.topics = topics.iterator();
        this.partitions = partitions;
    }

    /** A message at the image's revision, without content. */
    static WatchResponse.Builder empty(MetadataImage image) {
        return WatchResponse.newBuilder()
                .setHistoryId(image.historyId())
                .setRevision(image.revision())
                .setFeatureLevel(image.featureLevel())
                .setClusterId(image.clusterId());
    }

    /** An estimate for the next message. */
    int partitions() {
        return Math.min(partitions, PARTITIONS_MAX);
    }

    /** The next serialized WatchResponse. */
    ByteString next(int controllerId) {
        List<ByteString> parts = new ArrayList<>();
        int added = 0;
        while (topics.hasNext() && parts.size() < TOPICS_MAX && added < PARTITIONS_MAX) {
            Entry topic = topics.next();
            added += topic.partitions();
            parts.add(topic.field().get());
        }
        parts.add(fields.setControllerId(controllerId)
                .setLast(!topics.hasNext())
                .build()
                .toByteString());
        fields.clearBrokers().clearRemovedBrokers().clearRemovedTopics().clearUnauthorizedTopics();
        return ByteString.copyFrom(parts);
    }

    boolean isComplete() {
        return fields.getLast();
    }

    long revision() {
        return fields.getRevision();
    }
}
