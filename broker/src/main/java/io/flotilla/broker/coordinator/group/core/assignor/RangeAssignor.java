package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.MemberSpec;
import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.TopicSpec;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Kafka's range assignor. Each topic is split into one contiguous range per subscriber, the first ranges longer by one.
 * Ranges go to static members first, by instance id, then to the others by member id. Topics with the same subscribers
 * and partition count are co-partitioned, so that joins by key work. If racks are known, members then swap partitions
 * until as many as possible are rack-local in all co-partitioned topics (the goal of KIP-881, with another algorithm).
 * Previous assignments are ignored. Stateless.
 */
public final class RangeAssignor implements Assignor {
    /** Represents a whole set of co-partitioned topics. */
    private static final TopicId COPARTITIONED = new TopicId(new UUID(0, 0));

    @Override
    public String name() {
        return "range";
    }

    @Override
    public Map<String, Map<TopicId, SortedSet<Integer>>> assign(AssignmentRequest request) {
        List<Subscriber> ordered = ordered(request);
        Map<String, Map<TopicId, SortedSet<Integer>>> assignment = new LinkedHashMap<>();
        request.members().keySet().forEach(member -> assignment.put(member, new TreeMap<>()));
        copartitioned(ordered, request.topics())
                .forEach((key, topics) -> distribute(ordered, key, topics.values())
                        .forEach((member, numbers) -> topics.keySet()
                                .forEach(topic -> assignment
                                        .computeIfAbsent(member, none -> new TreeMap<>())
                                        .put(topic, new TreeSet<>(numbers)))));
        return assignment;
    }

    private record Subscriber(String member, MemberSpec spec) {
        /** Empty unless the member is static. */
        String instance() {
            return spec.instanceId() == null ? "" : spec.instanceId();
        }
    }

    /** Static members come first and are ordered by instance id, so that a restart does not change their ranges. */
    private static List<Subscriber> ordered(AssignmentRequest request) {
        return request.members().entrySet().stream()
                .map(member -> new Subscriber(member.getKey(), member.getValue()))
                .sorted(Comparator.<Subscriber, Boolean>comparing(
                                member -> member.instance().isEmpty())
                        .thenComparing(Subscriber::instance)
                        .thenComparing(Subscriber::member))
                .toList();
    }

    /**
     * Topics with equal keys are co-partitioned.
     *
     * @param subscribers indexes into the ordered members
     */
    private record CopartitionKey(List<Integer> subscribers, int partitions) {}

    private static Map<CopartitionKey, SortedMap<TopicId, TopicSpec>> copartitioned(
            List<Subscriber> ordered, SortedMap<TopicId, TopicSpec> topics) {
        Map<TopicId, List<Integer>> subscribers = new TreeMap<>();
        for (int position = 0; position < ordered.size(); position++) {
            for (TopicId topic : ordered.get(position).spec().subscribed()) {
                subscribers.computeIfAbsent(topic, none -> new ArrayList<>()).add(position);
            }
        }
        Map<CopartitionKey, SortedMap<TopicId, TopicSpec>> copartitioned = new LinkedHashMap<>();
        topics.forEach((topic, spec) -> {
            CopartitionKey key = new CopartitionKey(subscribers.getOrDefault(topic, List.of()), spec.partitions());
            if (!key.subscribers().isEmpty()) {
                copartitioned.computeIfAbsent(key, none -> new TreeMap<>()).put(topic, spec);
            }
        });
        return copartitioned;
    }

    /** The partition numbers that each member gets in all of the topics. Members without partitions are omitted. */
    private static Map<String, SortedSet<Integer>> distribute(
            List<Subscriber> ordered, CopartitionKey key, Collection<TopicSpec> topics) {
        // Use each member's position as its id, so that AssignmentIndex keeps this order.
        SortedMap<String, MemberSpec> members = new TreeMap<>(Comparator.comparingInt(Integer::parseInt));
        SortedSet<TopicId> subscribed = new TreeSet<>(List.of(COPARTITIONED));
        for (int position : key.subscribers()) {
            String rack = ordered.get(position).spec().rack();
            members.put(Integer.toString(position), new MemberSpec(null, rack, subscribed, new TreeMap<>()));
        }
        SortedMap<TopicId, TopicSpec> topic = new TreeMap<>();
        topic.put(COPARTITIONED, common(List.copyOf(topics)));
        AssignmentIndex index = new AssignmentIndex(new AssignmentRequest(members, topic));
        int[] owners = ranges(index);
        RackExchange.apply(index, owners);
        Map<String, SortedSet<Integer>> byMember = new LinkedHashMap<>();
        index.assignment(owners)
                .forEach((position, assigned) -> assigned.values()
                        .forEach(numbers -> byMember.put(
                                ordered.get(Integer.parseInt(position)).member(), numbers)));
        return byMember;
    }

    /** A topic whose racks, for each partition, are those that all of the topics have in common. */
    private static TopicSpec common(List<TopicSpec> topics) {
        int partitions = topics.get(0).partitions();
        List<SortedSet<String>> racks = IntStream.range(0, partitions)
                .mapToObj(partition -> {
                    SortedSet<String> common = new TreeSet<>(racks(topics.get(0), partition));
                    topics.forEach(topic -> common.retainAll(racks(topic, partition)));
                    return common;
                })
                .toList();
        return new TopicSpec(partitions, racks);
    }

    private static SortedSet<String> racks(TopicSpec topic, int partition) {
        return partition < topic.racks().size() ? topic.racks().get(partition) : new TreeSet<>();
    }

    private static int[] ranges(AssignmentIndex index) {
        int[] owners = new int[index.partitionCount()];
        int members = index.members().size();
        int next = 0;
        for (Member member : index.members()) {
            int length = owners.length / members + (member.number() < owners.length % members ? 1 : 0);
            for (int end = next + length; next < end; next++) {
                owners[next] = member.number();
                member.cohort().take(member, index.topicOf(next));
            }
        }
        return owners;
    }
}
