package io.flotilla.server.backup.topic;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TrashRules;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.BucketBackup.Entry;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** Chooses the checkpoint from which a topic is restored. One thread; methods block. */
final class CheckpointChoice {
    private static final int NAMES_LISTED_MAX = 50;

    private final BucketBackup bucket;
    private final String name;
    private final Optional<TopicId> ignored;

    /** The topic of that name in one checkpoint. */
    private record Version(Entry entry, long revision, Optional<TopicImage> topic) {
        /** A topic's id is never used again, so the checkpoints between these two have the same topic. */
        boolean lastsUntil(Version later) {
            return entry.keys().equals(later.entry.keys())
                    && (revision == later.revision
                            || (topic.isPresent()
                                    && topic.map(TopicImage::id).equals(later.topic.map(TopicImage::id))));
        }
    }

    /** @param ignored the topic that an earlier attempt has created */
    CheckpointChoice(BucketBackup bucket, String name, Optional<TopicId> ignored) {
        this.bucket = bucket;
        this.name = name;
        this.ignored = ignored;
    }

    /** @param selector as for {@link BucketBackup#select}; empty for the newest checkpoint that has the topic */
    Loaded choose(Optional<String> selector) throws IOException {
        Loaded selected = bucket.load(bucket.select(selector.orElse("latest")));
        if (selector.isPresent() && find(selected).topic().isPresent()) {
            return selected;
        }
        List<Version> last = lastOfEachTopic(selector.isPresent() ? newestLike(selected) : selected);
        if (last.isEmpty()) {
            throw new IOException(
                    "no checkpoint has a complete topic '" + ErrorMessages.excerpt(name) + "'; checkpoint "
                            + selected.entry() + " has " + names(selected) + ". For an earlier generation, give an id");
        } else if (selector.isPresent()) {
            throw new IOException("checkpoint " + selected.entry() + " does not have topic '" + name
                    + "'; give --checkpoint the id of one that does. The last " + (last.size() == 1 ? "is " : "are ")
                    + describe(last));
        } else if (last.size() > 1) {
            throw new IOException(last.size() + " topics were named '" + name + "', for example because a producer"
                    + " created it again after its deletion. Give --checkpoint the last id of the right one: "
                    + describe(last));
        }
        return bucket.load(last.get(0).entry());
    }

    private Loaded newestLike(Loaded selected) {
        return bucket.load(bucket.list().stream()
                .filter(entry -> entry.keys().equals(selected.entry().keys()))
                .reduce(selected.entry(), (earlier, later) -> later));
    }

    private static String describe(List<Version> versions) {
        return versions.stream()
                .map(version -> version.entry()
                        + (version.topic().filter(TrashRules::isFromTrash).isPresent()
                                ? " (restored from the trash, so without the original's group offsets and queue state)"
                                : ""))
                .collect(Collectors.joining(", "));
    }

    private static String names(Loaded saved) {
        List<String> names = saved.image().topics().byName().keySet().stream()
                .filter(topic -> !saved.image().isInternalTopic(topic))
                .sorted()
                .toList();
        return names.size() <= NAMES_LISTED_MAX
                ? "the topics " + names
                : names.size() + " topics, starting with " + names.subList(0, NAMES_LISTED_MAX);
    }

    /**
     * Oldest first. Leaves out a topic that a later one was restored from, unless that came from the trash, which has
     * no group state.
     */
    private List<Version> lastOfEachTopic(Loaded newest) {
        List<Entry> history = new ArrayList<>(bucket.list().stream()
                .filter(entry -> entry.keys().equals(newest.entry().keys())
                        ? entry.key().number() < newest.entry().key().number()
                        : bucket.generation().isEmpty()
                                && newest.image()
                                        .remote()
                                        .isRetired(entry.keys().generation()))
                .toList());
        history.add(newest.entry());
        SortedMap<Integer, Version> versions = new TreeMap<>(Map.of(history.size() - 1, find(newest)));
        bisect(history, versions, 0, history.size() - 1);
        Map<TopicId, Version> last = new LinkedHashMap<>();
        for (Version version : versions.values()) {
            version.topic().ifPresent(topic -> {
                if (!TrashRules.isFromTrash(topic)) {
                    topic.restore().ifPresent(restore -> last.remove(restore.sourceId()));
                }
                last.put(topic.id(), version);
            });
        }
        return List.copyOf(last.values());
    }

    /** Reads the checkpoints on both sides of each change, instead of a day's worth. */
    private void bisect(List<Entry> history, SortedMap<Integer, Version> versions, int from, int to) {
        Version first = versions.computeIfAbsent(from, index -> read(history.get(index)));
        Version last = versions.computeIfAbsent(to, index -> read(history.get(index)));
        if (to - from > 1 && !first.lastsUntil(last)) {
            bisect(history, versions, from, (from + to) / 2);
            bisect(history, versions, (from + to) / 2, to);
        }
    }

    private Version read(Entry entry) {
        try {
            return find(bucket.load(entry));
        } catch (CompletionException e) {
            if (bucket.list().contains(entry)) {
                throw e;
            }
            return new Version(entry, -entry.key().number(), Optional.empty()); // it has just expired
        }
    }

    private Version find(Loaded saved) {
        return new Version(
                saved.entry(),
                saved.checkpoint().getRevision(),
                saved.image()
                        .topics()
                        .named(name)
                        .filter(topic -> !topic.isRestoring() && !ignored.equals(Optional.of(topic.id()))));
    }
}
