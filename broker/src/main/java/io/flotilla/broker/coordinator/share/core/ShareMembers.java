package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.GroupAccounts;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka members of the share groups of one offsets partition. Each is assigned all partitions of its topics, so
 * members do not affect each other. Nothing is stored: after a failover, they are readmitted by their next heartbeat.
 * One thread.
 */
public final class ShareMembers {
    static final int MEMBERS_MAX = 1_000;

    /** How long a new coordinator readmits members, from the first heartbeat that it gets. */
    static final long READMIT_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** After this error, Kafka's clients keep their assignment, and send their whole subscription. */
    private static final FlotillaError RESEND = FlotillaError.notApplied(
            ErrorCode.COORDINATOR_NOT_AVAILABLE, "the new coordinator needs the member's subscription");

    private final GroupAccounts accounts;
    private final GroupQuota.Resource quota;
    private final Map<String, Group> groups = new TreeMap<>();
    private final NavigableSet<ShareMember> byDeadline =
            new TreeSet<>(Comparator.comparingLong(ShareMember::deadlineNanos)
                    .thenComparing(ShareMember::group)
                    .thenComparing(ShareMember::id));

    /** The groups whose members may have joined at the previous coordinator. */
    private final Set<String> inherited = new TreeSet<>();

    private long readmitUntilNanos = Long.MAX_VALUE;

    private static final class Group {
        final Map<String, ShareMember> members = new TreeMap<>();
        int epoch;
    }

    public record Description(int epoch, List<ShareMember> members) {}

    ShareMembers(GroupAccounts accounts) {
        this.accounts = accounts;
        this.quota = accounts.quota().memberBytes();
    }

    void inherit(Collection<String> storedGroups) {
        inherited.addAll(storedGroups);
    }

    /** Whether a member that this coordinator does not know may continue in its epoch. */
    boolean readmits(String group, long nowNanos) {
        readmitUntilNanos = Math.min(readmitUntilNanos, nowNanos + READMIT_NANOS);
        if (nowNanos >= readmitUntilNanos) {
            inherited.clear();
        }
        return inherited.contains(group);
    }

    /** Returns no records. A rejected heartbeat changes nothing. */
    ShareDecision<ShareHeartbeat.Result> heartbeat(
            String name,
            ShareHeartbeat heartbeat,
            TopicsImage topics,
            Predicate<String> mayDescribe,
            int sessionTimeoutMs,
            long nowNanos) {
        Group group = groups.getOrDefault(name, new Group());
        ShareMember old = group.members.get(heartbeat.member());
        Optional<FlotillaError> error =
                old == null ? checkUnknown(name, group, heartbeat, nowNanos) : checkEpoch(old, heartbeat.epoch());
        if (error.isPresent()) {
            return new ShareDecision<>(List.of(), null, error.get());
        } else if (heartbeat.epoch() == ShareHeartbeat.LEAVE) {
            Optional.ofNullable(old).ifPresent(this::remove);
            return new ShareDecision<>(List.of(), new ShareHeartbeat.Result(ShareHeartbeat.LEAVE, null), null);
        }
        ShareMember next = next(
                name,
                group.epoch,
                old,
                heartbeat,
                topics,
                mayDescribe,
                nowNanos + TimeUnit.MILLISECONDS.toNanos(sessionTimeoutMs));
        long growth = next.heapBytes() - (old == null ? 0 : old.heapBytes());
        error = accounts.check(quota, name, growth);
        if (error.isPresent()) {
            return new ShareDecision<>(List.of(), null, error.get());
        }
        accounts.add(quota, name, growth);
        groups.put(name, group);
        group.epoch = Math.max(group.epoch, next.epoch());
        group.members.put(next.id(), next);
        Optional.ofNullable(old).ifPresent(byDeadline::remove);
        byDeadline.add(next);
        boolean informed = heartbeat.topics() == null && heartbeat.epoch() == next.epoch();
        return new ShareDecision<>(
                List.of(), new ShareHeartbeat.Result(next.epoch(), informed ? null : next.assignment()), null);
    }

    private Optional<FlotillaError> checkUnknown(String name, Group group, ShareHeartbeat heartbeat, long nowNanos) {
        if (heartbeat.epoch() != 0 && !readmits(name, nowNanos)) {
            return Optional.of(unknownMember(name, heartbeat));
        } else if (heartbeat.epoch() == ShareHeartbeat.LEAVE) {
            return Optional.empty();
        } else if (group.members.size() >= MEMBERS_MAX) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "share group '" + name + "' has the maximum of " + MEMBERS_MAX + " members; use fewer consumers"));
        }
        return heartbeat.topics() == null ? Optional.of(RESEND) : Optional.empty();
    }

    static FlotillaError unknownMember(String name, ShareHeartbeat heartbeat) {
        return FlotillaError.notApplied(
                ErrorCode.UNKNOWN_MEMBER_ID,
                "share group '" + name + "' has no member " + heartbeat.member() + "; rejoin with epoch 0");
    }

    private static Optional<FlotillaError> checkEpoch(ShareMember member, int epoch) {
        return epoch <= 0 || epoch == member.epoch() || epoch == member.previousEpoch()
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.FENCED_MEMBER_EPOCH,
                        "the member's epoch is " + member.epoch() + ", not " + epoch + "; rejoin with epoch 0"));
    }

    /** A join or a new assignment starts an epoch. */
    private static ShareMember next(
            String group,
            int groupEpoch,
            @Nullable ShareMember old,
            ShareHeartbeat heartbeat,
            TopicsImage topics,
            Predicate<String> mayDescribe,
            long deadlineNanos) {
        List<String> subscribed = heartbeat.topics() == null
                ? Objects.requireNonNull(old).topics()
                : List.copyOf(new TreeSet<>(heartbeat.topics()));
        List<TopicImage> existing =
                subscribed.stream().flatMap(name -> topics.named(name).stream()).toList();
        Set<TopicId> preexisting = existing.stream()
                .filter(topic -> !topic.isRestoring() && (old == null || !old.awaited(topic)))
                .map(TopicImage::id)
                .collect(Collectors.toCollection(TreeSet::new));
        List<ShareMember.AssignedTopic> assigned = existing.stream()
                .filter(topic -> mayDescribe.test(topic.name()))
                .map(topic -> new ShareMember.AssignedTopic(
                        topic.name(), topic.id(), topic.partitions().size()))
                .toList();
        int known = old == null ? heartbeat.epoch() : old.epoch();
        boolean changed = old == null ? known == 0 : !assigned.equals(old.assigned());
        return new ShareMember(
                group,
                heartbeat.member(),
                changed ? (int) Math.min(Integer.MAX_VALUE, groupEpoch + 1L) : known,
                changed || old == null ? known : old.previousEpoch(),
                heartbeat.rack() == null && old != null ? old.rack() : heartbeat.rack(),
                heartbeat.clientId(),
                heartbeat.host(),
                subscribed,
                preexisting,
                assigned,
                deadlineNanos);
    }

    private void remove(ShareMember member) {
        Objects.requireNonNull(groups.get(member.group())).members.remove(member.id());
        byDeadline.remove(member);
        accounts.add(quota, member.group(), -member.heapBytes());
    }

    /** When to call {@link #expire} next; Long.MAX_VALUE for never. */
    long nextDeadlineNanos() {
        return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadlineNanos();
    }

    /** Removes the members whose session has ended by then. */
    void expire(long nowNanos) {
        while (!byDeadline.isEmpty() && nextDeadlineNanos() <= nowNanos) {
            remove(byDeadline.first());
        }
    }

    boolean awaited(String name, TopicImage topic) {
        return describe(name).members().stream().anyMatch(member -> member.awaited(topic));
    }

    int count(String name) {
        Group group = groups.get(name);
        return group == null ? 0 : group.members.size();
    }

    Description describe(String name) {
        Group group = groups.getOrDefault(name, new Group());
        return new Description(group.epoch, List.copyOf(group.members.values()));
    }

    /** Forgets a group that has no members. */
    void onDeleted(String group) {
        groups.remove(group);
    }
}
