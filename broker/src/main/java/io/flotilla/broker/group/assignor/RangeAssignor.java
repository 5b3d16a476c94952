package io.flotilla.broker.group.assignor;

import io.flotilla.broker.group.AssignmentRequest;
import io.flotilla.broker.group.AssignmentRequest.MemberSpec;
import io.flotilla.broker.group.AssignmentRequest.TopicSpec;
import io.flotilla.broker.group.Assignor;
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
    private static final TopicId ANY_OF_THEM = new TopicId(new UUID(0, 0));

    @Override
    public String name() {
        return "range";
    }

    @Override
    public Map<String, Map<TopicId, SortedSet<Integer>>> assign(AssignmentRequest request) {
        List<Place> places = places(request);
        Map<String, Map<TopicId, SortedSet<Integer>>> assignment = new LinkedHashMap<>();
        request.members().keySet().forEach(member -> assignment.put(member, new TreeMap<>()));
        alike(places, request.topics())
                .forEach((likeness, topics) -> distribute(places, likeness, topics.values())
                        .forEach((member, numbers) -> topics.keySet()
                                .forEach(topic -> assignment
                                        .computeIfAbsent(member, none -> new TreeMap<>())
                                        .put(topic, new TreeSet<>(numbers)))));
        return assignment;
    }

    private record Place(String member, MemberSpec spec) {
        /** Empty unless the member is static. */
        String instance() {
            return spec.instanceId() == null ? "" : spec.instanceId();
        }
    }

    /** Static members come first and are ordered by instance id, so that a restart does not change their ranges. */
    private static List<Place> places(AssignmentRequest request) {
        return request.members().entrySet().stream()
                .map(member -> new Place(member.getKey(), member.getValue()))
                .sorted(Comparator.<Place, Boolean>comparing(
                                place -> place.instance().isEmpty())
                        .thenComparing(Place::instance)
                        .thenComparing(Place::member))
                .toList();
    }

    /**
     * Topics with equal keys are co-partitioned.
     *
     * @param subscribers indexes into the ordered members
     */
    private record CopartitionKey(List<Integer> subscribers, int partitions) {}

    private static Map<CopartitionKey, SortedMap<TopicId, TopicSpec>> alike(
            List<Place> places, SortedMap<TopicId, TopicSpec> topics) {
        Map<TopicId, List<Integer>> subscribers = new TreeMap<>();
        for (int place = 0; place < places.size(); place++) {
            for (TopicId topic : places.get(place).spec().subscribed()) {
                subscribers.computeIfAbsent(topic, none -> new ArrayList<>()).add(place);
            }
        }
        Map<CopartitionKey, SortedMap<TopicId, TopicSpec>> alike = new LinkedHashMap<>();
        topics.forEach((topic, spec) -> {
            CopartitionKey likeness = new CopartitionKey(subscribers.getOrDefault(topic, List.of()), spec.partitions());
            if (!likeness.subscribers().isEmpty()) {
                alike.computeIfAbsent(likeness, none -> new TreeMap<>()).put(topic, spec);
            }
        });
        return alike;
    }

    /** The partition numbers that each member gets in all of the topics. Members without partitions are omitted. */
    private static Map<String, SortedSet<Integer>> distribute(
            List<Place> places, CopartitionKey likeness, Collection<TopicSpec> topics) {
        // Each member's index is its id here, which preserves the order.
        SortedMap<String, MemberSpec> members = new TreeMap<>(Comparator.comparingInt(Integer::parseInt));
        SortedSet<TopicId> subscribed = new TreeSet<>(List.of(ANY_OF_THEM));
        for (int place : likeness.subscribers()) {
            String rack = places.get(place).spec().rack();
            members.put(Integer.toString(place), new MemberSpec(null, rack, subscribed, new TreeMap<>()));
        }
        SortedMap<TopicId, TopicSpec> topic = new TreeMap<>();
        topic.put(ANY_OF_THEM, common(List.copyOf(topics)));
        AssignmentIndex roster = new AssignmentIndex(new AssignmentRequest(members, topic));
        int[] owners = ranges(roster);
        RackExchange.apply(roster, owners);
        Map<String, SortedSet<Integer>> dealt = new LinkedHashMap<>();
        roster.assignment(owners)
                .forEach((place, topicsOfIt) -> topicsOfIt
                        .values()
                        .forEach(numbers ->
                                dealt.put(places.get(Integer.parseInt(place)).member(), numbers)));
        return dealt;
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

    private static int[] ranges(AssignmentIndex roster) {
        int[] owners = new int[roster.partitionCount()];
        int members = roster.members().size();
        int next = 0;
        for (Member member : roster.members()) {
            int length = owners.length / members + (member.number() < owners.length % members ? 1 : 0);
            for (int end = next + length; next < end; next++) {
                owners[next] = member.number();
                member.cohort().take(member, roster.topicOf(next));
            }
        }
        return owners;
    }
}
