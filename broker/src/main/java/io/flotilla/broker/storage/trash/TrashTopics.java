package io.flotilla.broker.storage.trash;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.StoredLimits;
import io.flotilla.proto.internal.v1.StoredTrashTopic;
import io.flotilla.proto.internal.v1.StoredTrashTopics;
import io.flotilla.proto.v1.TrashedTopic;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topics that have the trash on, with their last known settings. They are stored, so that a restarted broker
 * notices a setting that was tightened meanwhile, and knows the topics that were deleted. Modified by the metadata
 * loop; any thread may read.
 */
public final class TrashTopics {
    static final String FILE = "topics";

    private static final Logger LOG = LoggerFactory.getLogger(TrashTopics.class);
    private static final String PATH = Trash.FOLDER + "/" + FILE;
    private static final long UNLIMITED = -1;

    private final Map<TopicId, StoredTrashTopic> topics = new ConcurrentSkipListMap<>();
    private final AtomicLong sparedNumber = new AtomicLong();
    private volatile boolean changed;

    void load(Disk disk) {
        var content = ChecksummedFile.read(disk, PATH);
        ByteBuffer bytes = content.bytes();
        String defect = content.corruption();
        try {
            if (bytes != null) {
                var all = StoredTrashTopics.parseFrom(bytes);
                all.getTopicsList().forEach(stored -> topics.put(idOf(stored.getTopic()), stored));
                sparedNumber.set(all.getSparedNumber());
            }
        } catch (InvalidProtocolBufferException e) {
            defect = ChecksummedFile.wrongFormatMessage(PATH);
        }
        if (defect != null) {
            LOG.warn("The trash will miss the settings that were tightened before this start: {}", defect);
        }
    }

    public static TopicId idOf(TrashedTopic topic) {
        return TopicId.of(topic.getId().toByteArray());
    }

    public Optional<StoredTrashTopic> of(TopicId id) {
        return Optional.ofNullable(topics.get(id));
    }

    /** @param windowMs for this long after a tightening, the limits before it decide what is ordinary expiry */
    public void update(TrashedTopic topic, StoredLimits limits, long nowMs, long windowMs) {
        StoredTrashTopic known = topics.get(idOf(topic));
        var next = known == null ? StoredTrashTopic.newBuilder() : known.toBuilder();
        if (known != null) {
            StoredLimits before = known.getLimits();
            if (!limits.getRetainingGroupsList().containsAll(before.getRetainingGroupsList())) {
                next.setEarlier(retention(UNLIMITED, UNLIMITED)).setTightenedMs(nowMs);
            } else if (!loosest(before, limits).equals(loosest(limits, limits))) {
                boolean recent = known.hasEarlier() && nowMs - known.getTightenedMs() < windowMs;
                next.setEarlier(loosest(before, recent ? known.getEarlier() : before))
                        .setTightenedMs(nowMs);
            }
            if (before.getCompacts() != limits.getCompacts()) {
                next.setCompactedSinceMs(limits.getCompacts() ? nowMs : 0);
            }
        }
        StoredTrashTopic updated = next.setTopic(topic).setLimits(limits).build();
        if (!updated.equals(known)) {
            topics.put(idOf(topic), updated);
            changed = true;
        }
    }

    private static StoredLimits loosest(StoredLimits one, StoredLimits other) {
        return retention(
                looser(one.getRetentionMs(), other.getRetentionMs()),
                looser(one.getRetentionBytes(), other.getRetentionBytes()));
    }

    private static long looser(long one, long other) {
        return one == UNLIMITED || other == UNLIMITED ? UNLIMITED : Math.max(one, other);
    }

    private static StoredLimits retention(long ms, long bytes) {
        return StoredLimits.newBuilder()
                .setRetentionMs(ms)
                .setRetentionBytes(bytes)
                .build();
    }

    public void forget(TopicId id) {
        if (topics.remove(id) != null) {
            changed = true;
        }
    }

    public void retain(Predicate<TopicId> wanted) {
        topics.keySet().stream().filter(wanted.negate()).forEach(this::forget);
    }

    /** The entries up to this number existed during a restore. */
    long sparedNumber() {
        return sparedNumber.get();
    }

    /** Any thread. */
    void spareUpTo(long number) {
        if (sparedNumber.getAndAccumulate(number, Math::max) < number) {
            changed = true;
        }
    }

    boolean isChanged() {
        return changed;
    }

    /** Durable on return. After a failure, the next call tries again. */
    void write(Disk disk) {
        changed = false; // first, so that a concurrent change is written next time
        boolean written = false;
        try {
            var all =
                    StoredTrashTopics.newBuilder().addAllTopics(topics.values()).setSparedNumber(sparedNumber());
            ChecksummedFile.replace(disk, PATH, ByteBuffer.wrap(all.build().toByteArray()));
            disk.syncDirectory(Trash.FOLDER);
            written = true;
        } finally {
            if (!written) {
                changed = true;
            }
        }
    }
}
