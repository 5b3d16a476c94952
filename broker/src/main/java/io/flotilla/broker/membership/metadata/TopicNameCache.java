package io.flotilla.broker.membership.metadata;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The names of the current topics and of the most recently deleted ones, by id. The offsets of a deleted topic get
 * their tombstones after the metadata has lost its name. Updated on the metadata loop; any thread may read.
 */
public final class TopicNameCache implements MetadataListener {
    static final int DELETED_MAX = 10_000;

    private final Map<TopicId, String> deleted = new ConcurrentHashMap<>();
    private final Queue<TopicId> deletionOrder = new ArrayDeque<>();
    private volatile TopicsImage topics = TopicsImage.EMPTY;

    @Override
    public void onChange(MetadataChange change) {
        TopicsImage after = change.after().topics();
        if (change.delta().isEmpty()) {
            topics.byName().values().stream()
                    .filter(topic -> after.withId(topic.id()).isEmpty())
                    .forEach(this::onDeleted);
        } else {
            for (MetadataRecord record : change.delta().get().records()) {
                if (record instanceof MetadataRecord.TopicRemoved removed) {
                    topics.withId(removed.id()).ifPresent(this::onDeleted);
                }
            }
        }
        topics = after;
    }

    private void onDeleted(TopicImage topic) {
        deleted.put(topic.id(), topic.name());
        deletionOrder.add(topic.id());
        if (deletionOrder.size() > DELETED_MAX) {
            deleted.remove(deletionOrder.remove());
        }
    }

    public Optional<String> find(TopicId id) {
        return topics.withId(id).map(TopicImage::name).or(() -> Optional.ofNullable(deleted.get(id)));
    }
}
