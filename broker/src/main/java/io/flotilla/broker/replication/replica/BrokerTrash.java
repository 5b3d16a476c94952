package io.flotilla.broker.replication.replica;

import com.google.common.base.Suppliers;
import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.trash.DeletionCause;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.broker.storage.trash.TrashTopics;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.StoredLimits;
import io.flotilla.proto.internal.v1.StoredTrashTopic;
import io.flotilla.proto.v1.ListTrashRequest;
import io.flotilla.proto.v1.ListTrashResponse;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.ReleaseTrashRequest;
import io.flotilla.proto.v1.ReleaseTrashResponse;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The trash of all of this broker's log directories. Every directory knows every topic, so that a log can move.
 * {@link ReplicaManager} updates it on the metadata loop; the requests block, and any thread may make them.
 */
public final class BrokerTrash {
    private static final int RESPONSE_BYTES = 1 << 20;

    private final List<LogDirectory> directories;

    /** The logs of deleted topics, until they are deleted. */
    private final Map<PartitionId, Deleted> deleted = new ConcurrentHashMap<>();

    /** For each of those logs that an incomplete restore wrote, its source, which is held until the space is free. */
    private final Multiset<TopicId> cancelledSources = ConcurrentHashMultiset.create();

    /** The logs of deleted topics that wait outside the trash, each with the action that deletes it now. */
    private final Map<PartitionId, Runnable> retained = new ConcurrentHashMap<>();

    /** The logs that stay until an operator deletes them, because their metadata may have been lost. */
    private final Set<PartitionId> unexplained = ConcurrentHashMap.newKeySet();

    /** Every deletion up to this metadata revision is in {@code deleted}, or done. */
    private volatile long revision = -1;

    /** At least as new as {@code revision}. */
    private volatile Applied applied = new Applied(MetadataImage.EMPTY, -1, List::of);

    /** @param restoring the topics whose restore from the trash is incomplete */
    private record Applied(MetadataImage image, int brokerId, Supplier<List<TopicImage>> restoring) {}

    /**
     * @param kept whether the topic had the trash on
     * @param source if its restore from the trash was incomplete
     */
    private record Deleted(TrashedTopic topic, boolean kept, boolean inSync, Optional<TopicId> source) {}

    BrokerTrash(List<LogDirectory> directories) {
        this.directories = directories;
    }

    void setPolicy(MetadataImage image, int brokerId, Clock clock) {
        Supplier<List<TopicImage>> restoring = Suppliers.memoize(() -> image.topics().byName().values().stream()
                .filter(TrashRules::isRestoring)
                .toList()); // not on the metadata loop
        applied = new Applied(image, brokerId, restoring);
        Supplier<Set<TopicId>> sources = Suppliers.memoize(
                () -> restoring.get().stream().map(BrokerTrash::sourceOf).collect(Collectors.toSet()));
        var policy = new Trash.Policy(
                clock,
                topic -> TrashRules.retentionMs(image, brokerId, TrashTopics.idOf(topic), topic.getConfigsMap()),
                Trash.ENTRIES_MAX,
                () -> Sets.union(sources.get(), cancelledSources.elementSet()),
                image.featureLevel() >= FeatureRange.BOUND_QUEUES);
        directories.forEach(directory -> directory.trash().setPolicy(policy));
    }

    private static TopicId sourceOf(TopicImage restored) {
        return restored.restore().orElseThrow().sourceId();
    }

    void onApplied(long appliedRevision) {
        revision = appliedRevision;
    }

    /** Call before the topic's logs get these settings. */
    void configure(TopicImage topic, LogSettings settings, long nowMs) {
        // A restore may end before the next poll, or while this broker is down.
        if (TrashRules.isFromTrash(topic)
                && (topic.isRestoring()
                        || (settings.trashRetentionMs() > 0 && known(topic.id()).isEmpty()))) {
            directories.forEach(directory -> directory.trash().spareEntries());
        }
        if (settings.trashRetentionMs() == 0 || !TrashRules.covers(topic)) {
            forget(topic.id());
            return;
        }
        TrashedTopic described = describe(topic);
        for (LogDirectory directory : directories) {
            directory
                    .trash()
                    .topics()
                    .update(described, limitsOf(directory, settings), nowMs, settings.trashRetentionMs());
        }
    }

    private static StoredLimits limitsOf(LogDirectory directory, LogSettings topic) {
        var config = directory.configOf(topic);
        var policy = config.compaction().policy();
        return StoredLimits.newBuilder()
                .setRetentionMs(policy.deletes() ? config.retention().ms() : RetentionPolicy.UNLIMITED)
                .setRetentionBytes(policy.deletes() ? config.retention().bytes() : RetentionPolicy.UNLIMITED)
                .setCompacts(policy.compacts())
                .addAllRetainingGroups(topic.retainingGroups())
                .build();
    }

    private static TrashedTopic describe(TopicImage topic) {
        return TrashedTopic.newBuilder()
                .setName(topic.name())
                .setId(ByteString.copyFrom(topic.id().bytes()))
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(topic.partitions().get(0).replicationFactor())
                .putAllConfigs(topic.configs())
                .setTiered(topic.tiering().isEnabled())
                .setMoving(TrashRules.isMoving(topic))
                .build();
    }

    void forget(TopicId topic) {
        directories.forEach(directory -> directory.trash().topics().forget(topic));
    }

    void retain(Predicate<TopicId> wanted) {
        directories.forEach(directory -> directory.trash().topics().retain(wanted));
    }

    private Optional<TrashedTopic> known(TopicId topic) {
        return directories.stream()
                .flatMap(directory -> directory.trash().topics().of(topic).stream())
                .map(StoredTrashTopic::getTopic)
                .findFirst();
    }

    /** @param topic as it was before its deletion */
    void onTopicDeleted(PartitionId id, TopicImage topic, int brokerId) {
        boolean inSync = topic.partition(id.partition())
                .filter(state -> state.isr().contains(brokerId))
                .isPresent();
        Optional<TopicId> source =
                Optional.of(topic).filter(TrashRules::isRestoring).map(BrokerTrash::sourceOf);
        source.ifPresent(cancelledSources::add);
        endHold(deleted.put(id, new Deleted(describe(topic), known(id.topic()).isPresent(), inSync, source)));
    }

    private void endHold(@Nullable Deleted deletion) {
        if (deletion != null) {
            deletion.source().ifPresent(cancelledSources::remove);
        }
    }

    /** For a topic that was deleted while this broker was down. Returns whether the trash will keep the log. */
    boolean onStrayLog(PartitionId id, MetadataImage image, int brokerId) {
        Optional<TrashedTopic> topic = known(id.topic())
                .filter(last -> TrashRules.retentionMs(image, brokerId, id.topic(), last.getConfigsMap()) > 0);
        topic.ifPresent(last -> endHold(deleted.put(id, new Deleted(last, true, false, Optional.empty()))));
        return topic.isPresent();
    }

    /** @param deleteNow any thread may run it */
    void onRetainedLog(PartitionId id, Runnable deleteNow) {
        retained.put(id, deleteNow);
    }

    void onUnexplainedLog(PartitionId id) {
        unexplained.add(id);
    }

    /** Keeps those of the stopped logs whose topics were deleted. Blocks. */
    void keep(LogDirectory directory, List<PartitionId> partitions) {
        Map<TrashedTopic, List<Trash.Source>> byTopic = new LinkedHashMap<>();
        for (PartitionId id : partitions) {
            PartitionLog log = directory.openLogs().get(id);
            Deleted deletion = deleted.get(id);
            if (log != null) {
                log.trash().flush();
            }
            if (log != null && deletion != null) {
                TrashedLog range = range(id, log, deletion.inSync());
                directory.trash().count(DeletionCause.TOPIC_DELETION, range.getEndOffset() - range.getStartOffset());
                List<Trash.Source> sources = byTopic.computeIfAbsent(deletion.topic(), first -> new ArrayList<>());
                if (deletion.kept()) {
                    sources.add(log.trash().source(range));
                }
            }
        }
        byTopic.forEach((topic, sources) -> {
            directories.forEach(each -> each.trash().onTopicDeleted(topic));
            if (!sources.isEmpty()) {
                directory.trash().keep(topic, TrashCause.TRASH_CAUSE_TOPIC_DELETION, sources);
            }
        });
    }

    private static TrashedLog range(PartitionId id, PartitionLog log, boolean inSync) {
        long start = log.view().logStart();
        long end = Math.max(start, log.view().logEnd());
        return TrashedLog.newBuilder()
                .setPartition(id.partition())
                .setStartOffset(start)
                .setEndOffset(Math.max(start, Math.min(log.highWatermark(), end)))
                .setLogEndOffset(end)
                .setLastEpoch(log.lastEpoch())
                .setInSync(inSync && log.corruption() == null)
                .build();
    }

    void onLogsDeleted(Collection<PartitionId> partitions) {
        partitions.forEach(id -> endHold(deleted.remove(id)));
        partitions.forEach(retained::remove);
        partitions.forEach(unexplained::remove);
    }

    /** A request that follows a deletion must see its entries. */
    private Optional<FlotillaError> checkCaughtUp(long minRevision) {
        return revision >= Math.max(0, minRevision) && deleted.isEmpty()
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.OVERLOADED, "the broker is still applying the metadata or deleting logs"));
    }

    /**
     * A replica outside the ISR may have missed a removal, and would keep those records after the purge. It rejoins
     * only once it has the leader's log start offset.
     *
     * @param name empty for all topics
     */
    private Optional<FlotillaError> checkInSync(String name) {
        Applied now = applied;
        for (TopicImage topic : now.image().topics().byName().values()) {
            if ((name.isEmpty() || topic.name().equals(name))
                    && known(topic.id()).isPresent()) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    PartitionState state = topic.partitions().get(number);
                    if (state.replica(now.brokerId()).isPresent()
                            && !state.isr().contains(now.brokerId())) {
                        return Optional.of(FlotillaError.notApplied(
                                ErrorCode.OVERLOADED,
                                "its replica of " + (name.isEmpty() ? "a partition" : name + "-" + number)
                                        + " is not in sync, and may move more records to the trash as it catches up"));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Starts to delete the topic's logs that wait outside the trash. A purge is incomplete while the broker has a log
     * of the topic that is not assigned to it.
     *
     * @param name empty for all topics
     */
    private Optional<FlotillaError> deleteStrayLogs(String name) {
        Optional<FlotillaError> error = Optional.empty();
        for (LogDirectory directory : directories) {
            for (PartitionId id : directory.logs()) {
                if (directory.health().isOffline() || isAssigned(id) || !directory.mayBeOf(id, name)) {
                    continue;
                }
                Optional.ofNullable(retained.remove(id)).ifPresent(Runnable::run);
                if (unexplained.contains(id)) {
                    error = Optional.of(storageError("it keeps the log of partition " + directory.describe(id) + " in "
                            + directory.name() + ", because its metadata may have been lost; stop the broker, delete"
                            + " that folder, and purge again"));
                } else if (error.isEmpty()) {
                    error = Optional.of(
                            FlotillaError.notApplied(ErrorCode.OVERLOADED, "the broker is still deleting logs"));
                }
            }
        }
        return error;
    }

    private boolean isAssigned(PartitionId id) {
        Applied now = applied;
        return now.image()
                .topics()
                .partition(id)
                .flatMap(state -> state.replica(now.brokerId()))
                .isPresent();
    }

    private Optional<FlotillaError> checkOnline() {
        return directories.stream()
                .filter(directory -> directory.health().isOffline())
                .findFirst()
                .map(directory -> storageError("log directory " + directory.name() + " is offline"));
    }

    private Optional<FlotillaError> loadEntries() {
        List<String> incomplete = directories.stream()
                .filter(directory ->
                        !directory.health().isOffline() && !directory.trash().loadEntries())
                .map(LogDirectory::name)
                .toList();
        return incomplete.isEmpty()
                ? Optional.empty()
                : Optional.of(storageError("it cannot read all of the trash in " + incomplete + "; see its log"));
    }

    private static FlotillaError storageError(String message) {
        return FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, message);
    }

    private static boolean matches(TrashEntry entry, String topic) {
        return topic.isEmpty() || entry.getTopic().getName().equals(topic);
    }

    private static String prefix(LogDirectory directory) {
        return directory.id() + "/";
    }

    public ListTrashResponse list(ListTrashRequest request) {
        var response = ListTrashResponse.newBuilder();
        checkCaughtUp(request.getMinRevision())
                .or(this::checkOnline)
                .or(this::loadEntries)
                .ifPresent(error -> response.setError(Errors.toMessage(error)));
        if (request.getRooms()) {
            return addRooms(response).build();
        }
        NavigableMap<String, TrashEntry> found = new TreeMap<>();
        for (LogDirectory directory : directories) {
            directory.trash().entries().forEach((number, entry) -> {
                String id = prefix(directory) + number;
                if (matches(entry, request.getTopic()) && id.compareTo(request.getAfter()) > 0) {
                    long expiresMs = directory.trash().expiresMs(entry);
                    found.put(
                            id,
                            entry.toBuilder().setId(id).setExpiresMs(expiresMs).build());
                }
            });
        }
        int bytes = 0;
        for (TrashEntry entry : found.values()) {
            response.addEntries(entry);
            bytes += entry.getSerializedSize();
            if (bytes >= RESPONSE_BYTES) {
                response.setNextAfter(entry.getId());
                break;
            }
        }
        return response.build();
    }

    private ListTrashResponse.Builder addRooms(ListTrashResponse.Builder response) {
        Applied now = applied;
        try {
            for (LogDirectory directory : directories) {
                boolean restoring = now.restoring().get().stream()
                        .anyMatch(topic -> IntStream.range(0, topic.partitions().size())
                                .anyMatch(number -> directory.holds(new PartitionId(topic.id(), number))));
                response.addRooms(directory.trash().room().setRestoring(restoring));
            }
        } catch (DiskException e) {
            response.setError(Errors.toMessage(storageError(String.valueOf(e.getMessage()))));
        }
        return response.setCanRelease(now.image().featureLevel() >= FeatureRange.BOUND_QUEUES);
    }

    public ReleaseTrashResponse release(ReleaseTrashRequest request) {
        Optional<FlotillaError> error = checkCaughtUp(request.getMinRevision());
        for (LogDirectory directory : directories) {
            Long number = numberOf(directory, request.getEntryId());
            TrashEntry entry =
                    number == null ? null : directory.trash().entries().get(number);
            if (number != null && entry != null && error.isEmpty()) {
                error = checkMoves(entry, request.getMovesMap().values());
                try {
                    if (error.isEmpty()) {
                        directory.trash().release(number, request.getMovesMap());
                    }
                } catch (DiskException e) {
                    error = Optional.of(storageError(String.valueOf(e.getMessage())));
                }
            }
        }
        var response = ReleaseTrashResponse.newBuilder();
        error.map(Errors::toMessage).ifPresent(response::setError);
        return response.build();
    }

    /** A second restore would miss the segments. */
    private Optional<FlotillaError> checkMoves(TrashEntry entry, Collection<TrashMove> moves) {
        List<TopicImage> readers = applied.restoring().get().stream()
                .filter(topic -> sourceOf(topic).equals(TrashTopics.idOf(entry.getTopic())))
                .toList();
        boolean allowed = readers.size() == 1
                && TrashRules.isMoving(readers.getFirst())
                && moves.stream()
                        .allMatch(move -> move.getTopicId()
                                .equals(Ids.bytes(readers.getFirst().id())));
        return allowed
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.POLICY_VIOLATION,
                        "the trash moves records only to the one topic that is being restored from them, but there"
                                + " are " + readers.size() + " such topics; complete or delete any other"));
    }

    private static @Nullable Long numberOf(LogDirectory directory, String entryId) {
        return entryId.startsWith(prefix(directory))
                ? Longs.tryParse(entryId.substring(prefix(directory).length()))
                : null;
    }

    public ReadTrashResponse read(ReadTrashRequest request) {
        var response = ReadTrashResponse.newBuilder();
        try {
            directories.stream()
                    .flatMap(directory -> read(directory, request).stream())
                    .findFirst()
                    .ifPresentOrElse(
                            response::setData,
                            () -> response.setError(Errors.toMessage(FlotillaError.notApplied(
                                    ErrorCode.RESOURCE_NOT_FOUND, "the segment has left the trash"))));
        } catch (DiskException e) {
            response.setError(Errors.toMessage(storageError(String.valueOf(e.getMessage()))));
        }
        return response.build();
    }

    private static Optional<ByteString> read(LogDirectory directory, ReadTrashRequest request) {
        Long number = numberOf(directory, request.getEntryId());
        TrashEntry entry = number == null ? null : directory.trash().entries().get(number);
        if (number == null
                || entry == null
                || !entry.getTopic().getName().equals(request.getTopic()) // the name that was authorized
                || Math.min(request.getBaseOffset(), request.getPosition()) < 0) {
            return Optional.empty();
        }
        return directory
                .trash()
                .read(number, request.getPartition(), request.getBaseOffset(), request.getPosition(), RESPONSE_BYTES)
                .map(UnsafeByteOperations::unsafeWrap);
    }

    public PurgeTrashResponse purge(PurgeTrashRequest request) {
        Optional<FlotillaError> error = checkCaughtUp(request.getMinRevision())
                .or(() -> deleteStrayLogs(request.getTopic()))
                .or(() -> checkInSync(request.getTopic()))
                .or(this::loadEntries);
        int purged = 0;
        for (LogDirectory directory : directories) {
            try {
                directory.flushTrash();
                purged += directory.trash().purge(entry -> matches(entry, request.getTopic()));
                if (!directory.eraseRemovedRecords(request.getTopic())) {
                    error = Optional.of(error.orElse(
                            FlotillaError.notApplied(ErrorCode.OVERLOADED, "the broker is still deleting segments")));
                }
            } catch (DiskException e) {
                error = Optional.of(error.orElse(storageError(String.valueOf(e.getMessage()))));
            }
        }
        var response = PurgeTrashResponse.newBuilder().setEntries(purged);
        error.map(Errors::toMessage).ifPresent(response::setError);
        return response.build();
    }
}
