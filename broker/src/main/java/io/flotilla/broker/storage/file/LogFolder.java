package io.flotilla.broker.storage.file;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import java.util.HexFormat;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The folder of one log, created lazily with its first file. It is named {@code TOPIC-PARTITION.ID}, with the topic id
 * in 32 hexadecimal digits. The topic name is truncated to 200 characters. Created by the partition loop, fsynced by
 * any thread.
 */
public final class LogFolder {
    private static final int TOPIC_CHARACTERS_MAX = 200;
    private static final int ID_DIGITS = 32;

    /** A folder found at start-up needs no fsync of its parent. */
    private static final long FOUND = 0;

    private static final long PLANNED = -1;

    private final UnsyncedFolders directory;
    private final String name;

    /** Creation sequence number within the log directory. */
    private volatile long number;

    private LogFolder(UnsyncedFolders directory, String name, long number) {
        this.directory = directory;
        this.name = name;
        this.number = number;
    }

    /** A folder that already exists and is durable. */
    public static LogFolder found(UnsyncedFolders directory, String name) {
        return new LogFolder(directory, name, FOUND);
    }

    /** A folder that does not exist until {@link #create} is called. */
    public static LogFolder planned(UnsyncedFolders directory, String name) {
        return new LogFolder(directory, name, PLANNED);
    }

    public String name() {
        return name;
    }

    public boolean exists() {
        return number != PLANNED;
    }

    /** Creates the folder if needed; {@link #syncParent} makes it durable. */
    public void create() {
        if (!exists()) {
            number = directory.create(name);
        }
    }

    /** Makes the folder's directory entry durable, unless it already is. */
    public void syncParent() {
        if (exists()) {
            directory.sync(number);
        }
    }

    public static String name(PartitionId partition, String topic) {
        var id = partition.topic().value();
        var hex = HexFormat.of();
        return readable(topic) + "-" + partition.partition() + "." + hex.toHexDigits(id.getMostSignificantBits())
                + hex.toHexDigits(id.getLeastSignificantBits());
    }

    /** Whether the folder holds a partition of an internal topic. */
    public static boolean isInternal(String folder) {
        return InternalTopic.named(topicOf(folder)).isPresent();
    }

    /** Whether a group or transaction coordinator replays this log, in which most keys are soon deleted. */
    public static boolean hasShortLivedKeys(String folder) {
        String topic = topicOf(folder);
        return topic.equals(InternalTopics.CONSUMER_OFFSETS) || topic.equals(InternalTopics.TRANSACTION_STATE);
    }

    /** The name of the topic, up to its first 200 characters. */
    public static String topicOf(String folder) {
        return folder.substring(0, Math.max(0, folder.lastIndexOf('-')));
    }

    /** Whether the folder may be of this topic, whose name it has only in part. */
    public static boolean mayBeOf(String folder, String topic) {
        return topicOf(folder).equals(readable(topic));
    }

    private static String readable(String topic) {
        return topic.substring(0, Math.min(topic.length(), TOPIC_CHARACTERS_MAX));
    }

    /** Parses a folder name; null if it is not a log folder. */
    public static @Nullable PartitionId parse(String folder) {
        int dot = folder.lastIndexOf('.');
        int dash = dot < 0 ? -1 : folder.lastIndexOf('-', dot);
        if (dash < 0 || folder.length() - dot - 1 != ID_DIGITS) {
            return null;
        }
        try {
            int partition = Integer.parseInt(folder.substring(dash + 1, dot));
            long high = Long.parseUnsignedLong(folder.substring(dot + 1, dot + 17), 16);
            long low = Long.parseUnsignedLong(folder.substring(dot + 17), 16);
            return partition < 0 ? null : new PartitionId(new TopicId(new UUID(high, low)), partition);
        } catch (NumberFormatException notALog) {
            return null;
        }
    }
}
