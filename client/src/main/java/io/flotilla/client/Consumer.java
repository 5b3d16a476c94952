package io.flotilla.client;

import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Consumes records from partitions assigned manually or by a consumer group. Not thread-safe, except for
 * {@link #wakeup}. A background thread prefetches up to {@code fetch.max.bytes}. Each partition's records are returned
 * once, in offset order, starting at {@link #position}. The caller must close the consumer.
 *
 * <p>Consumers with the same {@code group.id} share the load, as with a queue: each partition is assigned to one
 * member, and is reassigned if that member fails. Consumers in different groups each receive every record.
 *
 * <pre>{@code
 * try (Consumer consumer = new Consumer(Map.of("bootstrap.servers", servers, "group.id", "billing"))) {
 *     consumer.subscribe(List.of("orders"));
 *     while (running) {
 *         consumer.poll(Duration.ofSeconds(1)).forEach(this::bill);
 *     }
 * }
 * }</pre>
 *
 * <p>By default, the offsets of returned records are committed periodically by later polls, and on close. Delivery is
 * at least once: after a crash some records are redelivered and none is skipped.
 */
public final class Consumer implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final ConsumerCore core;
    private final Duration apiTimeout;
    private final Waits waits;
    private final Positions positions;
    private final RecordSource source;
    private final OffsetQueries queries;
    private final GroupMember member;
    private final Commits commits;
    private final OffsetRenewal renewal;
    private final Subscription subscription = new Subscription();
    private PolledRecords lastPoll = new PolledRecords();

    /** Creates a consumer from key-value pairs, such as {@link java.util.Properties}. */
    public Consumer(Map<?, ?> config) {
        this(ConsumerConfig.of(config));
    }

    public Consumer(ConsumerConfig config) {
        this.core = new ConsumerCore(config);
        this.apiTimeout = Duration.ofMillis(config.apiTimeoutMs());
        this.waits = new Waits(core);
        this.positions = new Positions(core, config.checkCrcs());
        this.source = new RecordSource(core, config, positions);
        this.queries = new OffsetQueries(core.loop(), core.lookup(), config.apiTimeoutMs());
        this.member = new GroupMember(core, config, positions);
        this.commits = new Commits(core, config, positions, member::incarnation);
        this.renewal = new OffsetRenewal(core, positions);
        core.start();
    }

    /**
     * Subscribes to topics as a member of {@code group.id}, replacing the previous subscription. An empty collection
     * unsubscribes.
     */
    public void subscribe(Collection<String> topics) {
        subscribe(topics, null);
    }

    /**
     * Subscribes to topics as a member of {@code group.id}. {@link #poll} joins the group and invokes the listener.
     *
     * @throws IllegalStateException if the consumer has a pattern subscription or a manual assignment
     * @throws FlotillaException INVALID_GROUP_ID if {@code group.id} is not set
     */
    public void subscribe(Collection<String> topics, @Nullable ConsumerRebalanceListener listener) {
        if (topics.isEmpty()) {
            unsubscribe();
            return;
        }
        core.requireGroup();
        subscription.set(Subscription.Mode.TOPICS, topics);
        member.subscribe(new GroupSubscription(subscription.topics(), Optional.empty()), listener);
    }

    /** Subscribes to all matching topics, including those created later, as a member of {@code group.id}. */
    public void subscribe(SubscriptionPattern pattern) {
        subscribe(pattern, null);
    }

    /** Like {@link #subscribe(Collection, ConsumerRebalanceListener)}. An invalid pattern makes poll fail. */
    public void subscribe(SubscriptionPattern pattern, @Nullable ConsumerRebalanceListener listener) {
        core.requireGroup();
        subscription.set(Subscription.Mode.PATTERN, List.of());
        member.subscribe(new GroupSubscription(List.of(), Optional.of(pattern.pattern())), listener);
    }

    /** Commits offsets if auto-commit is enabled, revokes all partitions and leaves the group. */
    public void unsubscribe() {
        long deadline = waits.deadline(apiTimeout);
        try {
            if (!subscription.isGroupManaged()) {
                commits.autoCommitOf(positions.names());
            }
            member.leave(commits, waits, deadline);
        } finally {
            positions.end(positions.names());
            subscription.clear();
        }
    }

    /** Returns the subscribed topics; for a pattern, the topics with partitions assigned to this member. */
    public Set<String> subscription() {
        if (subscription.mode() != Subscription.Mode.PATTERN) {
            return subscription.topics();
        }
        Set<String> topics = new TreeSet<>();
        positions.names().forEach(partition -> topics.add(partition.topic()));
        return topics;
    }

    /**
     * Manually assigns partitions, replacing the previous assignment. A retained partition keeps its position. A new
     * one starts at the offset given to {@link #seek}, else at the committed offset of {@code group.id}, else according
     * to {@code auto.offset.reset}. The committed offsets of these partitions do not expire while the application
     * polls. A position is tied to its topic id, and is never used or committed for a re-created topic.
     *
     * @throws IllegalStateException if the consumer has a subscription
     */
    public void assign(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            unsubscribe();
            return;
        }
        subscription.set(Subscription.Mode.PARTITIONS, List.of());
        Set<TopicPartition> wanted = new TreeSet<>(partitions);
        Set<TopicPartition> gone = positions.names();
        gone.removeAll(wanted);
        wanted.removeAll(positions.names());
        commits.autoCommitOf(gone);
        positions.end(gone);
        List<GroupPartition> fresh = new ArrayList<>();
        wanted.forEach(partition -> fresh.add(
                new GroupPartition(new PartitionName(partition.topic(), partition.partition()), Optional.empty())));
        positions.begin(fresh);
    }

    public Set<TopicPartition> assignment() {
        return Set.copyOf(positions.names());
    }

    /** Sets the offset from which the next poll returns records. */
    public void seek(TopicPartition partition, long offset) {
        seek(partition, new OffsetAndMetadata(offset));
    }

    /** Seeks to an offset, using its leader epoch to check for log truncation first. */
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        positions.seek(partition, offset.offset(), offset.leaderEpoch().orElse(AssignedPartition.NO_EPOCH));
    }

    /** Seeks to the log start offset of each partition. An empty collection means all assigned partitions. */
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        seekTo(partitions, OffsetSpec.EARLIEST);
    }

    /** Seeks to the {@link #endOffsets end} of each partition. An empty collection means all assigned partitions. */
    public void seekToEnd(Collection<TopicPartition> partitions) {
        seekTo(partitions, OffsetSpec.LATEST);
    }

    private void seekTo(Collection<TopicPartition> partitions, OffsetSpec where) {
        Collection<TopicPartition> chosen = partitions.isEmpty() ? positions.names() : List.copyOf(partitions);
        chosen.forEach(partition -> positions.seek(partition, where));
    }

    /** Stops returning records from these partitions until they are resumed or reassigned. */
    public void pause(Collection<TopicPartition> partitions) {
        source.pause(partitions);
    }

    public void resume(Collection<TopicPartition> partitions) {
        source.resume(partitions);
    }

    public Set<TopicPartition> paused() {
        Set<TopicPartition> paused = positions.names();
        paused.removeIf(partition -> !positions.get(partition).isPaused());
        return paused;
    }

    /**
     * Returns up to {@code max.poll.records} records as soon as any are available, or an empty list on timeout. Also
     * joins the group, invokes the rebalance listener and commit callbacks, and auto-commits if enabled.
     *
     * <p>A partition that cannot be read keeps its position, and poll keeps throwing until the application seeks,
     * pauses or unassigns it. The records before that position are returned first. Other partitions are still read: a
     * poll that follows an exception returns their records, if any are buffered.
     *
     * @throws WakeupException after {@link #wakeup}
     * @throws CorruptRecordException when a batch cannot be decoded; it names the offset to seek to
     * @throws LogTruncationException when records that were read are no longer in the log and auto.offset.reset is none
     * @throws FlotillaException OFFSET_OUT_OF_RANGE without a valid position if auto.offset.reset is none;
     *     UNKNOWN_TOPIC_ID if a manually assigned topic was deleted and re-created; UNKNOWN_TOPIC_OR_PARTITION until a
     *     manually assigned partition exists. Also when the group rejects this member permanently
     *     (UNRELEASED_INSTANCE_ID, INVALID_REGULAR_EXPRESSION, GROUP_MAX_SIZE_REACHED and others); subscribe again to
     *     continue
     */
    public List<ConsumerRecord> poll(Duration timeout) {
        long deadline = waits.deadline(timeout);
        PolledRecords records = new PolledRecords();
        lastPoll = records;
        core.polls().entered();
        try {
            waits.throwIfWokenUp();
            while (true) {
                commits.runCallbacks();
                member.reconcile(commits);
                long untilCommit = commits.autoCommit();
                long untilRenewal = subscription.isGroupManaged() ? Long.MAX_VALUE : renewal.maybeRenew();
                if (!member.isSuspended()) {
                    source.collect(records);
                }
                long left = waits.left(deadline);
                if (!records.isEmpty() || left <= 0) {
                    return records.toList();
                }
                long nanos = Math.min(left, Math.min(untilCommit, untilRenewal));
                if (member.isSuspended()) {
                    waits.forSignal(nanos);
                } else {
                    waits.forEvents(nanos);
                }
            }
        } finally {
            core.polls().left(core.clock().nanos());
        }
    }

    /**
     * Whether the producer or the broker set the timestamp of a record that the last {@link #poll} returned.
     *
     * @throws IllegalArgumentException for any other record
     */
    public TimestampType timestampType(ConsumerRecord record) {
        return lastPoll.timestampType(record);
    }

    /**
     * Returns the offset of the next record that poll will return, blocking until it is known.
     *
     * @throws FlotillaException if the lookup fails or exceeds {@code default.api.timeout.ms}
     */
    public long position(TopicPartition partition) {
        return source.position(partition, waits, waits.deadline(apiTimeout));
    }

    /** Commits the positions of all assigned partitions, marking every record returned by poll as consumed. */
    public void commitSync() {
        commitSync(commits.consumed());
    }

    public void commitSync(Duration timeout) {
        commitSync(commits.consumed(), timeout);
    }

    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        commitSync(offsets, apiTimeout);
    }

    /**
     * Commits offsets and blocks until they are as durable as an acknowledged record.
     *
     * @throws CommitFailedException if this member was removed from the group; other members may already own its
     *     partitions
     * @throws WakeupException after {@link #wakeup}; the outcome of the commit is unknown
     * @throws FlotillaException on any other failure; if only some partitions failed, the others are committed
     */
    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
        long deadline = waits.deadline(timeout);
        try {
            waits.forResult(commits.submit(offsets, Math.max(1, timeout.toMillis())), deadline, "a commit");
        } finally {
            commits.runCallbacks();
        }
    }

    public void commitAsync() {
        commitAsync((offsets, failure) -> {});
    }

    public void commitAsync(OffsetCommitCallback callback) {
        commitAsync(commits.consumed(), callback);
    }

    /** Commits without blocking. Commits are applied in order and retried for {@code default.api.timeout.ms}. */
    public void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
        commits.async(offsets, callback);
    }

    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return committed(partitions, apiTimeout);
    }

    /**
     * Returns the group's committed offsets, with null for a partition that has none. Waits for transactions that hold
     * offsets of these partitions.
     *
     * @throws FlotillaException if the coordinator rejects the request or it times out
     */
    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(
            Set<TopicPartition> partitions, Duration timeout) {
        long deadline = waits.deadline(timeout);
        return waits.forResult(
                commits.committed(partitions, Math.max(1, timeout.toMillis())), deadline, "fetching committed offsets");
    }

    /**
     * Returns this consumer's current identity in its group, for {@link Producer#sendOffsetsToTransaction}. It changes
     * with rebalances, so call this for each transaction.
     *
     * @throws FlotillaException INVALID_GROUP_ID if {@code group.id} is not set
     */
    public ConsumerGroupMetadata groupMetadata() {
        return member.metadata();
    }

    /** Returns the log start offset of each partition. */
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return queries.offsets(partitions, OffsetSpec.EARLIEST);
    }

    /**
     * Returns the offset of the next record to become readable in each partition: the last stable offset, or with
     * {@code isolation.level=read_uncommitted} the high watermark.
     */
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return queries.offsets(partitions, OffsetSpec.LATEST);
    }

    /**
     * Looks up each partition's first record at or after a timestamp. Partitions without one are omitted.
     *
     * @param timestampsMs milliseconds since the Unix epoch
     */
    public Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestampsMs) {
        return queries.atTimes(timestampsMs);
    }

    /**
     * Makes the currently blocked call, or else the next poll or blocking call, throw {@link WakeupException}.
     * Thread-safe.
     */
    public void wakeup() {
        core.buffer().wakeup();
    }

    /** Calls {@link #close(Duration)} with a timeout of 30 seconds. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes the consumer. Auto-commits if enabled, waits for pending commits, revokes all partitions and leaves the
     * group, which rebalances immediately. Ignores {@link #wakeup}. Steps not finished within the timeout are skipped.
     */
    public void close(Duration timeout) {
        long deadline = waits.deadline(timeout);
        try {
            commits.finish(waits, deadline);
            member.leave(commits, waits, deadline);
            commits.runCallbacks();
        } finally {
            core.close();
        }
    }
}
