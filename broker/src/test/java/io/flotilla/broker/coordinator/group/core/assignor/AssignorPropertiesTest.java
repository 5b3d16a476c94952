package io.flotilla.broker.coordinator.group.core.assignor;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.MemberSpec;
import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.TopicSpec;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks properties of the assignments of random groups. A failure names the seed and the generation. */
class AssignorPropertiesTest {
    private static final int GENERATIONS = 6;

    private static final Assignor UNIFORM = new UniformAssignor();
    private static final Assignor RANGE = new RangeAssignor();

    int seeds() {
        return 10;
    }

    static List<Assignor> assignors() {
        return List.of(UNIFORM, RANGE);
    }

    @ParameterizedTest
    @MethodSource("assignors")
    void everyPartitionIsAssignedToExactlyOneSubscriber(Assignor assignor) {
        forEachGeneration(SeededGroup::ofManySubscriptions, assignor, (label, quality) -> {
            assertThat(quality.assigned()).as(label).containsExactlyInAnyOrderElementsOf(quality.wanted());
            assertThat(quality.asSubscribed()).as(label).isTrue();
            assertThat(quality.assignment().keySet())
                    .as(label)
                    .isEqualTo(quality.request().members().keySet());
        });
    }

    @ParameterizedTest
    @MethodSource("assignors")
    void assignmentDoesNotDependOnInputOrder(Assignor assignor) {
        forEachGeneration(
                SeededGroup::ofManySubscriptions,
                assignor,
                (label, quality) -> assertThat(assignor.assign(inOtherOrder(quality.request())))
                        .as(label)
                        .isEqualTo(quality.assignment()));
    }

    @Test
    void uniformLoadsDifferByAtMostOneForEqualSubscriptions() {
        forEachGeneration(
                SeededGroup::ofManySubscriptions,
                UNIFORM,
                (label, quality) ->
                        assertThat(quality.spreads().values()).as(label).allMatch(spread -> spread <= 1));
    }

    @Test
    void uniformLoadsAreAsEqualAsSubscriptionsAllow() {
        forEachGeneration(
                SeededGroup::ofManySubscriptions,
                UNIFORM,
                (label, quality) -> assertThat(quality.overloaded()).as(label).isEmpty());
    }

    @Test
    void uniformMovesTheMinimumNumberOfPartitions() {
        forEachGeneration(
                SeededGroup::ofOneSubscription,
                UNIFORM,
                (label, quality) -> assertThat(quality.kept()).as(label).isEqualTo(quality.keptAtMost()));
    }

    @Test
    void uniformKeepsTheAssignmentOfAnUnchangedGroup() {
        forEachGeneration(
                SeededGroup::ofManySubscriptions,
                UNIFORM,
                (label, quality) ->
                        assertThat(UNIFORM.assign(holding(quality))).as(label).isEqualTo(quality.assignment()));
    }

    @Test
    void uniformMaximizesRackLocalityOfMovedPartitions() {
        forEachGeneration(
                SeededGroup::ofOneSubscription,
                UNIFORM,
                (label, quality) ->
                        assertThat(quality.movedToTheirRack()).as(label).isEqualTo(quality.movedToTheirRackAtMost()));
    }

    @Test
    void rangeMaximizesRackLocalityWithinATopic() {
        forEachGeneration(SeededGroup::ofOneSubscription, RANGE, (label, quality) -> {
            AssignmentRequest one = ofItsFirstTopic(quality.request());
            AssignmentQuality assigned = new AssignmentQuality(one, RANGE.assign(one));
            assertThat(assigned.movedToTheirRack()).as(label).isEqualTo(assigned.movedToTheirRackAtMost());
        });
    }

    private void forEachGeneration(
            LongFunction<SeededGroup> newGroup, Assignor assignor, BiConsumer<String, AssignmentQuality> check) {
        for (long seed = 0; seed < seeds(); seed++) {
            SeededGroup group = newGroup.apply(seed);
            for (int generation = 0; generation < GENERATIONS; generation++) {
                AssignmentRequest request = group.request();
                AssignmentQuality quality = new AssignmentQuality(request, assignor.assign(request));
                check.accept("seed " + seed + " generation " + generation, quality);
                group.adopt(quality.assignment());
                group.change();
            }
        }
    }

    private static AssignmentRequest holding(AssignmentQuality quality) {
        SortedMap<String, MemberSpec> members = new TreeMap<>();
        quality.request()
                .members()
                .forEach((id, member) ->
                        members.put(id, with(member, quality.assignment().get(id))));
        return new AssignmentRequest(members, quality.request().topics());
    }

    private static AssignmentRequest ofItsFirstTopic(AssignmentRequest request) {
        SortedMap<String, MemberSpec> members = new TreeMap<>();
        request.members().forEach((id, member) -> members.put(id, with(member, new TreeMap<>())));
        TopicId first = request.topics().firstKey();
        return new AssignmentRequest(
                members, new TreeMap<>(Map.of(first, request.topics().get(first))));
    }

    private static AssignmentRequest inOtherOrder(AssignmentRequest request) {
        SortedMap<String, MemberSpec> members = new TreeMap<>();
        shuffled(request.members()).forEach((id, member) -> members.put(id, with(member, shuffled(member.target()))));
        SortedMap<TopicId, TopicSpec> topics = new TreeMap<>(shuffled(request.topics()));
        return new AssignmentRequest(members, topics);
    }

    private static MemberSpec with(MemberSpec member, Map<TopicId, SortedSet<Integer>> target) {
        return new MemberSpec(member.instanceId(), member.rack(), member.subscribed(), target);
    }

    private static <K, V> Map<K, V> shuffled(Map<K, V> map) {
        List<K> keys = new ArrayList<>(map.keySet());
        Collections.shuffle(keys, new Random(keys.size()));
        Map<K, V> shuffled = new LinkedHashMap<>();
        keys.forEach(key -> shuffled.put(key, map.get(key)));
        return shuffled;
    }
}
