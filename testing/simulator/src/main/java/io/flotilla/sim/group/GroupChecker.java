package io.flotilla.sim.group;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.Election;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Tracks the committed state of all groups and the members' own view of their assignments, and runs the group
 * invariants on both. A group is no longer checked once its offsets partition may have lost data. Not thread-safe.
 */
public final class GroupChecker implements RunObserver {
    /** This long after an election, no response from an earlier leader is still in flight. */
    private static final long STEADY_NANOS = 6 * World.SECOND;

    private final ClusterView cluster;
    private final Trace trace;
    private final StableTopics stableTopics;
    private final ConsumeAcks consumeAcks;
    private final Set<String> groupsWithStubs = new TreeSet<>();
    private final List<GroupPredicate> predicates;
    private final Map<String, GroupHistory> pages = new TreeMap<>();
    /** The next offset to process in each partition of the offsets topic. */
    private final Map<PartitionId, Long> next = new TreeMap<>();

    /** The highest high watermark of each partition of the offsets topic. */
    private final Map<PartitionId, Long> ends = new TreeMap<>();

    private final Map<PartitionId, Long> electedNanos = new TreeMap<>();
    /** Partitions whose losses have at some time exceeded their durability guarantee. */
    private final TreeSet<PartitionId> lossy = new TreeSet<>();
    /** By group and partition, the members that consider themselves its owner. */
    private final Map<String, Map<PartitionId, TreeSet<String>>> claimedOwners = new TreeMap<>();

    private long acknowledged;
    private long partitionsStarted;
    private long recordCount;
    private long confirmed;

    public GroupChecker(ClusterView cluster, StableTopics stableTopics, Trace trace) {
        this.cluster = cluster;
        this.trace = trace;
        this.stableTopics = stableTopics;
        this.consumeAcks = new ConsumeAcks(
                partition -> stableTopics.contains(partition) && isIntact(partition),
                partition -> cluster.histories().of(partition).logStart());
        this.predicates = new ArrayList<>(List.of(
                new OneOwner(),
                new CommitsByOwners(),
                new CommitsGoForward(this::isIntact),
                new GroupEpochs(),
                new LiveOffsetsKept(topic -> image().topics().withId(topic).isPresent()),
                new AckedCommitsStand(),
                new FetchedOffsetsCurrent(),
                new NothingSkipped(),
                consumeAcks));
    }

    /** For a run that is shorter than the retention of offsets. */
    public void forbidExpiry() {
        predicates.add(new NoEarlyExpiry(topic -> image().topics().withId(topic).isPresent()));
    }

    private MetadataImage image() {
        return cluster.controller().image();
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        PartitionId partition = leader.partition();
        if (!isOffsetsPartition(partition) || !isIntact(partition)) {
            return;
        }
        long due = next.getOrDefault(partition, 0L);
        StoredLog log = leader.stored();
        long taken = due;
        for (int i = log.indexOf(due); i < log.size() && log.get(i).nextOffset() <= to; i++) {
            take(log.get(i), due);
            taken = log.get(i).nextOffset();
        }
        next.put(partition, taken); // below "to" if the leader's log has a corrupt batch
        ends.merge(partition, to, Math::max);
    }

    private void take(StoredBatch batch, long due) {
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            if (records.offset() >= due) {
                GroupRecord.of(records)
                        .filter(record -> !record.group().equals(Groups.CLASSIC))
                        .map(this::withAuthor)
                        .ifPresent(this::take);
            }
        }
    }

    /** The gateway's commits name no member, so they are attributed to the Consume call that owns the partition. */
    private GroupRecord withAuthor(GroupRecord record) {
        if (record instanceof GroupRecord.Offset commit
                && !commit.removed()
                && commit.offset() > 0
                && commit.author().isEmpty()) {
            for (GroupRecord.Member member : history(record.group()).members().values()) {
                if (member.held().contains(commit.partition())
                        && consumeAcks.streamOf(member).isPresent()) {
                    return new GroupRecord.Offset(
                            record.group(), commit.partition(), false, commit.offset(), member.id(), false);
                }
            }
        }
        return record;
    }

    private void take(GroupRecord record) {
        recordCount++;
        GroupHistory history = history(record.group());
        predicates.forEach(predicate -> predicate.committed(history, record));
        history.apply(record, cluster.nowNanos());
        if (record instanceof GroupRecord.Member member) {
            String what = member.removed() ? "%s is removed" : "%s holds %s in epoch %d";
            trace.say(member.group(), what, member.id(), member.held(), member.epoch());
        }
    }

    @Override
    public void elected(PartitionId partition, Election election) {
        electedNanos.put(partition, cluster.nowNanos());
        isIntact(partition);
    }

    private boolean isOffsetsPartition(PartitionId partition) {
        return image().topics()
                .withId(partition.topic())
                .filter(topic -> topic.name().equals(InternalTopics.CONSUMER_OFFSETS))
                .isPresent();
    }

    /**
     * Whether the partition's durability guarantee has held so far. Once it has not, the partition is never checked
     * again.
     */
    private boolean isIntact(PartitionId partition) {
        if (!cluster.losses().mustKeep(partition)) {
            lossy.add(partition);
        }
        return !lossy.contains(partition);
    }

    /** The group's offsets partition, by the hash of its name; empty until the topic exists. */
    Optional<PartitionId> offsetsPartitionOf(String group) {
        return image().topics()
                .named(InternalTopics.CONSUMER_OFFSETS)
                .map(topic -> new PartitionId(
                        topic.id(),
                        (group.hashCode() & Integer.MAX_VALUE)
                                % topic.partitions().size()));
    }

    boolean isChecked(String group) {
        return offsetsPartitionOf(group).filter(this::isIntact).isPresent();
    }

    boolean isSteady(PartitionId offsetsPartition) {
        long electionNanos = electedNanos.getOrDefault(offsetsPartition, 0L);
        return cluster.nowNanos() - electionNanos >= STEADY_NANOS
                && next.getOrDefault(offsetsPartition, 0L) >= ends.getOrDefault(offsetsPartition, 0L)
                && cluster.replicas(offsetsPartition).stream().anyMatch(ReplicaView::leadsByController);
    }

    // ---- members -------------------------------------------------------------------------------------------------

    private GroupHistory history(String group) {
        return pages.computeIfAbsent(group, GroupHistory::new);
    }

    /** Runs the invariants, unless the group's offsets partition may have lost data. */
    private void runChecks(String group, BiConsumer<GroupPredicate, Boolean> check) {
        PartitionId offsetsPartition = offsetsPartitionOf(group).orElse(null);
        if (offsetsPartition != null && isIntact(offsetsPartition)) {
            boolean steady = isSteady(offsetsPartition);
            predicates.forEach(predicate -> check.accept(predicate, steady));
        }
    }

    void begins(String group, String member, PartitionId partition) {
        partitionsStarted++;
        trace.say(member, "starts to read %s", partition);
        TreeSet<String> owners = owners(group, partition);
        runChecks(
                group,
                (predicate, steady) ->
                        predicate.begins(history(group), member, partition, new TreeSet<>(owners), steady));
        owners.add(member);
    }

    void ends(String group, String member, PartitionId partition) {
        if (owners(group, partition).remove(member)) {
            trace.say(member, "stops reading %s", partition);
        }
    }

    private TreeSet<String> owners(String group, PartitionId partition) {
        return claimedOwners
                .computeIfAbsent(group, none -> new TreeMap<>())
                .computeIfAbsent(partition, none -> new TreeSet<>());
    }

    void acknowledged(String group, PartitionId partition, long offset, String author) {
        acknowledged++;
        GroupHistory.Commit commit = new GroupHistory.Commit(offset, author, cluster.nowNanos());
        runChecks(group, (predicate, steady) -> predicate.acknowledged(history(group), partition, commit, steady));
    }

    /** @param offset {@link GroupHistory#NONE} if the group has no committed offset */
    void fetched(String group, PartitionId partition, long offset, long requestedNanos) {
        GroupHistory.Commit fetched = new GroupHistory.Commit(offset, "", requestedNanos);
        runChecks(group, (predicate, steady) -> predicate.fetched(history(group), partition, fetched, steady));
    }

    void read(String group, PartitionId partition, long offset) {
        if (isIntact(partition) && (!groupsWithStubs.contains(group) || stableTopics.contains(partition))) {
            long logStart = cluster.histories().of(partition).logStart();
            runChecks(group, (predicate, steady) -> predicate.read(history(group), partition, offset, logStart));
        }
    }

    void opened(ConsumeStream stream) {
        groupsWithStubs.add(stream.group);
        consumeAcks.opened(stream);
    }

    /** Resolves a partition name; empty if its topic was recreated or it may have lost records. */
    Optional<PartitionId> checked(PartitionName name) {
        return stableTopics.id(name).filter(this::isIntact);
    }

    void sent(ConsumeStream stream, PartitionId partition, long sentNanos) {
        runChecks(
                stream.group,
                (predicate, steady) -> predicate.sent(history(stream.group), stream, partition, sentNanos));
    }

    void delivered(ConsumeStream stream, PartitionId partition, long offset) {
        stream.delivered.put(partition, offset + 1);
        read(stream.group, partition, offset);
        runChecksIfSteady(
                stream.group, (predicate, history) -> predicate.delivered(history, stream, partition, offset));
    }

    void confirmed(ConsumeStream stream, PartitionId partition, long end) {
        confirmed++;
        stream.confirmed.put(partition, end);
        runChecksIfSteady(stream.group, (predicate, history) -> predicate.confirmed(history, stream, partition));
    }

    private void runChecksIfSteady(String group, BiConsumer<GroupPredicate, GroupHistory> check) {
        runChecks(group, (predicate, steady) -> {
            if (steady) {
                check.accept(predicate, history(group));
            }
        });
    }

    // ---- the end -------------------------------------------------------------------------------------------------

    /** Runs the final checks on the groups whose history is current; a corrupt batch, for example, keeps it behind. */
    public void healed() {
        pages.keySet().forEach(group -> runChecksIfSteady(group, GroupPredicate::healed));
    }

    /** The committed offset of a partition; empty if the group is no longer checked. */
    Optional<Long> committed(String group, PartitionId partition) {
        return offsetsPartitionOf(group)
                .filter(this::isIntact)
                .map(offsetsPartition -> history(group).offset(partition));
    }

    /** Resolves a partition name; empty if its topic does not exist. */
    Optional<PartitionId> find(PartitionName name) {
        return image().topics().named(name.topic()).map(topic -> new PartitionId(topic.id(), name.partition()));
    }

    /** The number of acknowledged offset commits. */
    public long commits() {
        return acknowledged;
    }

    /** The number of records whose commit the gateway has confirmed to a Consume call. */
    public long confirmedRecords() {
        return confirmed;
    }

    /** How often a member started to read a partition. */
    public long partitionsStarted() {
        return partitionsStarted;
    }

    /** The number of committed records processed from the offsets topic. */
    public long recordCount() {
        return recordCount;
    }
}
