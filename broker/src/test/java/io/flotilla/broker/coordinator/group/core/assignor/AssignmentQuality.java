package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.MemberSpec;
import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.TopicSpec;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** An assignment with its request, and measures of its quality that are independent of any assignor. Immutable. */
final class AssignmentQuality {
    private final AssignmentRequest request;
    private final Map<String, Map<TopicId, SortedSet<Integer>>> assignment;

    AssignmentQuality(AssignmentRequest request, Map<String, Map<TopicId, SortedSet<Integer>>> assignment) {
        this.request = request;
        this.assignment = assignment;
    }

    AssignmentRequest request() {
        return request;
    }

    Map<String, Map<TopicId, SortedSet<Integer>>> assignment() {
        return assignment;
    }

    record Partition(TopicId topic, int number) {}

    /** Every assigned partition, once per owner. */
    List<Partition> assigned() {
        return assignment.values().stream()
                .flatMap(topics -> partitions(topics).stream())
                .toList();
    }

    /** All partitions of subscribed topics. */
    Set<Partition> wanted() {
        Set<TopicId> topics = new HashSet<>();
        request.members().values().forEach(member -> topics.addAll(member.subscribed()));
        topics.retainAll(request.topics().keySet());
        return topics.stream()
                .flatMap(topic -> IntStream.range(0, request.topics().get(topic).partitions())
                        .mapToObj(number -> new Partition(topic, number)))
                .collect(Collectors.toSet());
    }

    /** Whether every member is assigned only topics that it subscribes to. */
    boolean asSubscribed() {
        return assignment.entrySet().stream()
                .allMatch(entry -> member(entry.getKey())
                        .subscribed()
                        .containsAll(entry.getValue().keySet()));
    }

    int load(String member) {
        return partitions(assignment.get(member)).size();
    }

    /** By subscription: the difference between the largest and the smallest load. */
    Map<SortedSet<TopicId>, Integer> spreads() {
        Map<SortedSet<TopicId>, List<Integer>> loads = new HashMap<>();
        request.members()
                .forEach((id, member) -> loads.computeIfAbsent(member.subscribed(), none -> new ArrayList<>())
                        .add(load(id)));
        return loads.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        entry -> entry.getValue().stream()
                                        .mapToInt(load -> load)
                                        .max()
                                        .orElseThrow()
                                - entry.getValue().stream()
                                        .mapToInt(load -> load)
                                        .min()
                                        .orElseThrow()));
    }

    /** Members from which a chain of moves leads to a member with at least two fewer partitions. */
    List<String> overloaded() {
        return request.members().keySet().stream()
                .filter(member -> reachable(member).stream().anyMatch(other -> load(other) <= load(member) - 2))
                .toList();
    }

    private Set<String> reachable(String member) {
        Set<String> reached = new TreeSet<>(Set.of(member));
        List<String> next = new ArrayList<>(reached);
        for (int index = 0; index < next.size(); index++) {
            Set<TopicId> held = assignment.get(next.get(index)).keySet();
            request.members().forEach((id, other) -> {
                if (other.subscribed().stream().anyMatch(held::contains) && reached.add(id)) {
                    next.add(id);
                }
            });
        }
        return reached;
    }

    /** The number of partitions that kept their owner. */
    int kept() {
        return assigned().size() - moved().size();
    }

    /** The most partitions that keep their owner in any balanced assignment, if all subscriptions are equal. */
    int keptAtMost() {
        int members = request.members().size();
        int wanted = wanted().size();
        int few = wanted / members;
        int withOneMore = wanted % members;
        List<Integer> had =
                request.members().keySet().stream().map(id -> had(id).size()).toList();
        int keptOfFew = had.stream().mapToInt(count -> Math.min(count, few)).sum();
        return keptOfFew
                + (int) Math.min(
                        withOneMore, had.stream().filter(count -> count > few).count());
    }

    /** The number of moved partitions with a replica in their new owner's rack. */
    int movedToTheirRack() {
        return (int) moved().stream()
                .filter(move -> member(move.member()).rack() != null)
                .filter(move ->
                        racks(move.partition()).contains(member(move.member()).rack()))
                .count();
    }

    /**
     * The maximum of {@link #movedToTheirRack} over all exchanges of moved partitions, by Kuhn's matching algorithm.
     */
    int movedToTheirRackAtMost() {
        List<Move> moves = moved();
        Map<Integer, Integer> takenBy = new TreeMap<>();
        int matched = 0;
        for (int move = 0; move < moves.size(); move++) {
            matched += augment(moves, move, takenBy, new HashSet<>()) ? 1 : 0;
        }
        return matched;
    }

    private boolean augment(List<Move> moves, int move, Map<Integer, Integer> takenBy, Set<Integer> tried) {
        for (int place = 0; place < moves.size(); place++) {
            String rack = member(moves.get(place).member()).rack();
            if (rack != null && racks(moves.get(move).partition()).contains(rack) && tried.add(place)) {
                Integer other = takenBy.get(place);
                if (other == null || augment(moves, other, takenBy, tried)) {
                    takenBy.put(place, move);
                    return true;
                }
            }
        }
        return false;
    }

    private record Move(Partition partition, String member) {}

    private List<Move> moved() {
        List<Move> moves = new ArrayList<>();
        assignment.forEach((id, topics) -> {
            Set<Partition> came = partitions(topics);
            came.removeAll(had(id));
            came.forEach(partition -> moves.add(new Move(partition, id)));
        });
        return moves;
    }

    private MemberSpec member(String id) {
        return request.members().get(id);
    }

    private Set<String> racks(Partition partition) {
        return request.topics().get(partition.topic()).racks().get(partition.number());
    }

    /** The member's previous partitions that still exist. */
    private Set<Partition> had(String id) {
        Set<Partition> had = partitions(member(id).target());
        had.removeIf(partition -> !isWanted(partition));
        return had;
    }

    private boolean isWanted(Partition partition) {
        TopicSpec topic = request.topics().get(partition.topic());
        return topic != null && partition.number() < topic.partitions();
    }

    private static Set<Partition> partitions(Map<TopicId, SortedSet<Integer>> topics) {
        Set<Partition> partitions = new HashSet<>();
        topics.forEach((topic, numbers) -> numbers.forEach(number -> partitions.add(new Partition(topic, number))));
        return partitions;
    }
}
