package io.flotilla.broker.coordinator.group.core.assignor;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Chooses the actual partitions, given each member's count per topic. A member keeps its previous partitions up to its
 * count, preferring those with a replica in its rack. The rest go first to members in a replica's rack, then to any
 * member below its count. Single use.
 */
final class Placement {
    private final AssignmentIndex index;
    private final int[] owners;

    private Placement(AssignmentIndex index) {
        this.index = index;
        this.owners = new int[index.partitionCount()];
        Arrays.fill(owners, AssignmentIndex.NO_OWNER);
    }

    /** Returns the owning member's index for each partition. */
    static int[] of(AssignmentIndex index) {
        Placement placement = new Placement(index);
        IntStream.range(0, index.topicCount()).forEach(placement::place);
        return placement.owners;
    }

    /** The number of partitions of the topic that a member still needs. */
    private static final class Vacancy {
        private final Member member;
        private int needed;

        Vacancy(Member member, int needed) {
            this.member = member;
            this.needed = needed;
        }
    }

    private void place(int topic) {
        NavigableMap<Integer, List<Integer>> previous = previous(topic);
        previous.forEach((number, partitions) -> keep(index.member(number), topic, partitions));
        List<Vacancy> vacancies = vacancies(topic, previous);
        NavigableMap<Integer, Deque<Vacancy>> byRack = new TreeMap<>();
        for (Vacancy vacancy : vacancies) {
            byRack.computeIfAbsent(vacancy.member.cohort().rack(), none -> new ArrayDeque<>())
                    .add(vacancy);
        }
        index.partitionsOf(topic).filter(this::isFree).forEach(partition -> assignInRack(partition, byRack));
        Deque<Vacancy> left = new ArrayDeque<>(vacancies);
        index.partitionsOf(topic).filter(this::isFree).forEach(partition -> assignTo(partition, left));
    }

    private boolean isFree(int partition) {
        return owners[partition] == AssignmentIndex.NO_OWNER;
    }

    private NavigableMap<Integer, List<Integer>> previous(int topic) {
        NavigableMap<Integer, List<Integer>> previous = new TreeMap<>();
        index.partitionsOf(topic)
                .filter(partition -> index.before(partition) != AssignmentIndex.NO_OWNER)
                .forEach(partition -> previous.computeIfAbsent(index.before(partition), none -> new ArrayList<>())
                        .add(partition));
        return previous;
    }

    private void keep(Member member, int topic, List<Integer> previous) {
        Comparator<Integer> localFirst = Comparator.comparing(partition -> !index.isLocal(member.cohort(), partition));
        previous.stream()
                .sorted(localFirst)
                .limit(member.held(topic))
                .forEach(partition -> owners[partition] = member.number());
    }

    private List<Vacancy> vacancies(int topic, NavigableMap<Integer, List<Integer>> previous) {
        List<Vacancy> vacancies = new ArrayList<>();
        for (Cohort cohort : index.subscribers(topic)) {
            for (Member member : cohort.members()) {
                int before = previous.getOrDefault(member.number(), List.of()).size();
                if (member.held(topic) > before) {
                    vacancies.add(new Vacancy(member, member.held(topic) - before));
                }
            }
        }
        vacancies.sort(Comparator.comparingInt(vacancy -> vacancy.member.number()));
        return vacancies;
    }

    private void assignInRack(int partition, NavigableMap<Integer, Deque<Vacancy>> byRack) {
        for (int rack : index.racksOf(partition)) {
            Deque<Vacancy> vacancies = byRack.get(rack);
            if (vacancies != null && assignTo(partition, vacancies)) {
                return;
            }
        }
    }

    /** Assigns the partition to the first member that still needs one; returns false if there is none. */
    private boolean assignTo(int partition, Deque<Vacancy> vacancies) {
        while (!vacancies.isEmpty() && vacancies.getFirst().needed == 0) {
            vacancies.removeFirst();
        }
        if (vacancies.isEmpty()) {
            return false;
        }
        Vacancy vacancy = vacancies.getFirst();
        vacancy.needed--;
        owners[partition] = vacancy.member.number();
        return true;
    }
}
