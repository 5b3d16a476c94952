package io.flotilla.sim.group;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.RecordReader;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.Election;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.Witness;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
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
public final class GroupJudge implements Witness {
    /** This long after an election, no response from an earlier leader is still in flight. */
    private static final long STEADY_NANOS = 6 * World.SECOND;

    private final ClusterView cluster;
    private final Trace trace;
    private final StableTopics stableTopics;
    private final ConsumeAcks consumeAcks;
    private final Set<String> groupsWithStubs = new TreeSet<>();
    private final List<GroupPredicate> predicates;
    private final Map<String, GroupPage> pages = new TreeMap<>();
    /** The next offset to process in each partition of the offsets topic. */
    private final Map<PartitionId, Long> next = new TreeMap<>();

    /** The highest high watermark of each partition of the offsets topic. */
    private final Map<PartitionId, Long> ends = new TreeMap<>();

    private final Map<PartitionId, Long> electedNanos = new TreeMap<>();
    /** Partitions whose losses have at some time exceeded their durability guarantee. */
    private final TreeSet<PartitionId> given = new TreeSet<>();
    /** By group and partition, the members that consider themselves its owner. */
    private final Map<String, Map<PartitionId, TreeSet<String>>> beliefs = new TreeMap<>();

    private long acknowledged;
    private long begun;
    private long lines;
    private long confirmed;

    public GroupJudge(ClusterView cluster, StableTopics stableTopics, Trace trace) {
        this.cluster = cluster;
        this.trace = trace;
        this.stableTopics = stableTopics;
        this.consumeAcks = new ConsumeAcks(
                partition -> stableTopics.contains(partition) && isPromised(partition),
                partition -> cluster.ghosts().of(partition).logStart());
        this.predicates = List.of(
                new OneOwner(),
                new CommitsByOwners(),
                new CommitsGoForward(this::isPromised),
                new GroupEpochs(),
                new LiveOffsetsKept(topic -> image().topics().withId(topic).isPresent()),
                new AckedCommitsStand(),
                new FetchedOffsetsCurrent(),
                new NothingSkipped(),
                consumeAcks);
    }

    private MetadataImage image() {
        return cluster.controller().image();
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        PartitionId partition = leader.partition();
        if (!keepsGroups(partition) || !isPromised(partition)) {
            return;
        }
        long due = next.getOrDefault(partition, 0L);
        StoredLog log = leader.stored();
        long taken = due;
        for (int i = log.indexOf(due); i < log.size() && log.get(i).nextOffset() <= to; i++) {
            take(log.get(i), due);
            taken = log.get(i).nextOffset();
        }
        next.put(partition, taken); // a corrupt batch hides later ones until the leader changes
        ends.merge(partition, to, Math::max);
    }

    private void take(StoredBatch batch, long due) {
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            if (records.offset() >= due) {
                GroupLine.of(records)
                        .filter(line -> !line.group().equals(Groups.CLASSIC))
                        .map(this::withAuthor)
                        .ifPresent(this::take);
            }
        }
    }

    /** The gateway's commits name no author, so they are attributed to the stub member that owns the partition. */
    private GroupLine withAuthor(GroupLine line) {
        if (line instanceof GroupLine.Offset commit
                && !commit.removed()
                && commit.offset() > 0
                && commit.author().isEmpty()) {
            for (GroupLine.Member member : page(line.group()).members().values()) {
                if (member.held().contains(commit.partition())
                        && consumeAcks.streamOf(member).isPresent()) {
                    return new GroupLine.Offset(
                            line.group(), commit.partition(), false, commit.offset(), member.id(), false);
                }
            }
        }
        return line;
    }

    private void take(GroupLine line) {
        lines++;
        GroupPage page = page(line.group());
        predicates.forEach(predicate -> predicate.committed(page, line));
        page.apply(line, cluster.nowNanos());
        if (line instanceof GroupLine.Member member) {
            String what = member.removed() ? "%s is removed" : "%s is to hold %s in epoch %d";
            trace.say(member.group(), what, member.id(), member.held(), member.epoch());
        }
    }

    @Override
    public void elected(PartitionId partition, Election election) {
        electedNanos.put(partition, cluster.nowNanos());
        isPromised(partition);
    }

    private boolean keepsGroups(PartitionId partition) {
        return image().topics()
                .withId(partition.topic())
                .filter(topic -> topic.name().equals(InternalTopics.CONSUMER_OFFSETS))
                .isPresent();
    }

    /**
     * Whether the partition's durability guarantee has held so far. Once it has not, the partition is never checked
     * again.
     */
    private boolean isPromised(PartitionId partition) {
        if (!cluster.losses().mustKeep(partition)) {
            given.add(partition);
        }
        return !given.contains(partition);
    }

    /** The group's offsets partition, by Kafka's rule; empty until the topic exists. */
    Optional<PartitionId> placeOf(String group) {
        return image().topics()
                .named(InternalTopics.CONSUMER_OFFSETS)
                .map(topic -> new PartitionId(
                        topic.id(),
                        (group.hashCode() & Integer.MAX_VALUE)
                                % topic.partitions().size()));
    }

    boolean isJudged(String group) {
        return placeOf(group).filter(this::isPromised).isPresent();
    }

    boolean isSteady(PartitionId place) {
        long electionNanos = electedNanos.getOrDefault(place, 0L);
        return cluster.nowNanos() - electionNanos >= STEADY_NANOS
                && next.getOrDefault(place, 0L) >= ends.getOrDefault(place, 0L)
                && cluster.replicas(place).stream().anyMatch(ReplicaView::leadsByController);
    }

    // ---- members -------------------------------------------------------------------------------------------------

    private GroupPage page(String group) {
        return pages.computeIfAbsent(group, GroupPage::new);
    }

    /** Runs the invariants, unless the group's offsets partition may have lost data. */
    private void judge(String group, BiConsumer<GroupPredicate, Boolean> look) {
        PartitionId place = placeOf(group).orElse(null);
        if (place != null && isPromised(place)) {
            boolean steady = isSteady(place);
            predicates.forEach(predicate -> look.accept(predicate, steady));
        }
    }

    void begins(String group, String member, PartitionId partition) {
        begun++;
        trace.say(member, "begins with %s", partition);
        TreeSet<String> believers = believers(group, partition);
        judge(
                group,
                (predicate, steady) ->
                        predicate.begins(page(group), member, partition, new TreeSet<>(believers), steady));
        believers.add(member);
    }

    void ends(String group, String member, PartitionId partition) {
        if (believers(group, partition).remove(member)) {
            trace.say(member, "ends with %s", partition);
        }
    }

    private TreeSet<String> believers(String group, PartitionId partition) {
        return beliefs.computeIfAbsent(group, none -> new TreeMap<>())
                .computeIfAbsent(partition, none -> new TreeSet<>());
    }

    void acknowledged(String group, PartitionId partition, long offset, String author) {
        acknowledged++;
        GroupPage.Stand commit = new GroupPage.Stand(offset, author, cluster.nowNanos());
        judge(group, (predicate, steady) -> predicate.acknowledged(page(group), partition, commit, steady));
    }

    /** @param offset {@link GroupPage#NONE} for none */
    void told(String group, PartitionId partition, long offset, long askedNanos) {
        GroupPage.Stand told = new GroupPage.Stand(offset, "", askedNanos);
        judge(group, (predicate, steady) -> predicate.told(page(group), partition, told, steady));
    }

    void read(String group, PartitionId partition, long offset) {
        if (isPromised(partition) && (!groupsWithStubs.contains(group) || stableTopics.contains(partition))) {
            long logStart = cluster.ghosts().of(partition).logStart();
            judge(group, (predicate, steady) -> predicate.read(page(group), partition, offset, logStart));
        }
    }

    void opened(ConsumeStream stream) {
        groupsWithStubs.add(stream.group);
        consumeAcks.opened(stream);
    }

    /** The partition of a stub member's record, unless its topic was recreated or it may have lost records. */
    Optional<PartitionId> checked(PartitionName name) {
        return stableTopics.id(name).filter(this::isPromised);
    }

    void delivered(ConsumeStream stream, PartitionId partition, long offset) {
        stream.delivered.put(partition, offset + 1);
        read(stream.group, partition, offset);
        judgeIfSteady(stream.group, (predicate, page) -> predicate.delivered(page, stream, partition, offset));
    }

    void confirmed(ConsumeStream stream, PartitionId partition, long end) {
        confirmed++;
        stream.confirmed.put(partition, end);
        judgeIfSteady(stream.group, (predicate, page) -> predicate.confirmed(page, stream, partition));
    }

    private void judgeIfSteady(String group, BiConsumer<GroupPredicate, GroupPage> check) {
        judge(group, (predicate, steady) -> {
            if (steady) {
                check.accept(predicate, page(group));
            }
        });
    }

    // ---- the end -------------------------------------------------------------------------------------------------

    /** Runs the final checks, except for groups whose committed records a corrupt batch hides. */
    public void healed() {
        pages.keySet().forEach(group -> judgeIfSteady(group, GroupPredicate::healed));
    }

    /** The committed offset of a partition; empty if the group is no longer checked. */
    Optional<Long> committed(String group, PartitionId partition) {
        return placeOf(group).filter(this::isPromised).map(place -> page(group).offset(partition));
    }

    /** Resolves a partition name; empty if its topic does not exist. */
    Optional<PartitionId> find(PartitionName name) {
        return image().topics().named(name.topic()).map(topic -> new PartitionId(topic.id(), name.partition()));
    }

    /** The number of acknowledged offset commits. */
    public long commits() {
        return acknowledged;
    }

    /** Records whose commit was confirmed to a stub member. */
    public long confirmedRecords() {
        return confirmed;
    }

    /** How often a member started to read a partition. */
    public long begun() {
        return begun;
    }

    /** The number of committed records processed from the offsets topic. */
    public long lines() {
        return lines;
    }
}
