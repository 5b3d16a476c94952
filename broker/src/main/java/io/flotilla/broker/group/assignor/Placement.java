package io.flotilla.broker.group.assignor;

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
    private final AssignmentIndex roster;
    private final int[] owners;

    private Placement(AssignmentIndex roster) {
        this.roster = roster;
        this.owners = new int[roster.partitionCount()];
        Arrays.fill(owners, AssignmentIndex.NOBODY);
    }

    /** Returns the owning member's index for each partition. */
    static int[] of(AssignmentIndex roster) {
        Placement placement = new Placement(roster);
        IntStream.range(0, roster.topicCount()).forEach(placement::place);
        return placement.owners;
    }

    /** The number of partitions of the topic that a member still needs. */
    private static final class Room {
        private final Member member;
        private int seats;

        Room(Member member, int seats) {
            this.member = member;
            this.seats = seats;
        }
    }

    private void place(int topic) {
        NavigableMap<Integer, List<Integer>> had = had(topic);
        had.forEach((number, partitions) -> keep(roster.member(number), topic, partitions));
        List<Room> rooms = rooms(topic, had);
        NavigableMap<Integer, Deque<Room>> byRack = new TreeMap<>();
        for (Room room : rooms) {
            byRack.computeIfAbsent(room.member.cohort().rack(), none -> new ArrayDeque<>())
                    .add(room);
        }
        roster.partitionsOf(topic).filter(this::isFree).forEach(partition -> assignInRack(partition, byRack));
        Deque<Room> left = new ArrayDeque<>(rooms);
        roster.partitionsOf(topic).filter(this::isFree).forEach(partition -> assignTo(partition, left));
    }

    private boolean isFree(int partition) {
        return owners[partition] == AssignmentIndex.NOBODY;
    }

    private NavigableMap<Integer, List<Integer>> had(int topic) {
        NavigableMap<Integer, List<Integer>> had = new TreeMap<>();
        roster.partitionsOf(topic)
                .filter(partition -> roster.before(partition) != AssignmentIndex.NOBODY)
                .forEach(partition -> had.computeIfAbsent(roster.before(partition), none -> new ArrayList<>())
                        .add(partition));
        return had;
    }

    private void keep(Member member, int topic, List<Integer> had) {
        Comparator<Integer> localFirst = Comparator.comparing(partition -> !roster.isLocal(member.cohort(), partition));
        had.stream()
                .sorted(localFirst)
                .limit(member.held(topic))
                .forEach(partition -> owners[partition] = member.number());
    }

    private List<Room> rooms(int topic, NavigableMap<Integer, List<Integer>> had) {
        List<Room> rooms = new ArrayList<>();
        for (Cohort cohort : roster.subscribers(topic)) {
            for (Member member : cohort.members()) {
                int before = had.getOrDefault(member.number(), List.of()).size();
                if (member.held(topic) > before) {
                    rooms.add(new Room(member, member.held(topic) - before));
                }
            }
        }
        rooms.sort(Comparator.comparingInt(room -> room.member.number()));
        return rooms;
    }

    private void assignInRack(int partition, NavigableMap<Integer, Deque<Room>> byRack) {
        for (int rack : roster.racksOf(partition)) {
            Deque<Room> rooms = byRack.get(rack);
            if (rooms != null && assignTo(partition, rooms)) {
                return;
            }
        }
    }

    /** Assigns the partition to the first member that still needs one; returns false if there is none. */
    private boolean assignTo(int partition, Deque<Room> rooms) {
        while (!rooms.isEmpty() && rooms.getFirst().seats == 0) {
            rooms.removeFirst();
        }
        if (rooms.isEmpty()) {
            return false;
        }
        Room room = rooms.getFirst();
        room.seats--;
        owners[partition] = room.member.number();
        return true;
    }
}
