package io.flotilla.system.support;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.FindCoordinatorsResponse;
import io.flotilla.proto.v1.GroupCoordinator;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Members of many groups, each no more than its connection and its Join stream, on one thread: thousands of whole
 * consumers would measure themselves. Looks coordinators up for all that look for theirs at once. Owned and closed by
 * one test.
 */
public final class MemberCrowd implements AutoCloseable {
    private static final Clock CLOCK = new SystemClock();
    private static final long LOOK_MS = 50;
    private static final long CALL_MS = 1_000;
    private static final int GROUPS_PER_CALL = 500;

    private final List<String> brokers;
    private final String topic;
    private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, ManagedChannel> askers = new ConcurrentHashMap<>();
    private final List<CrowdMember> members = new ArrayList<>();
    /** By group; only those whose coordinator somebody has told. */
    private final Map<String, GroupCoordinator> coordinators = new ConcurrentHashMap<>();
    /** Members without a stream. On the loop. */
    private final List<CrowdMember> looking = new ArrayList<>();

    private int asked;

    /** @param brokers client endpoints, of which some may be down */
    public MemberCrowd(List<String> brokers, String topic) {
        this.brokers = List.copyOf(brokers);
        this.topic = topic;
        var unused = loop.scheduleWithFixedDelay(this::look, 0, LOOK_MS, TimeUnit.MILLISECONDS);
    }

    /** So many members join a group; returns at once. */
    public void join(String group, int count) {
        for (int number = 0; number < count; number++) {
            CrowdMember member = new CrowdMember(new CrowdMember.Place(loop, CLOCK, this::looks), group, number, topic);
            members.add(member);
            member.begin();
        }
    }

    public List<CrowdMember> members() {
        return members;
    }

    /** How many groups each broker coordinates, as it was last told. */
    public Map<Integer, Long> groupsByBroker() {
        return coordinators.values().stream()
                .collect(Collectors.groupingBy(GroupCoordinator::getBrokerId, TreeMap::new, Collectors.counting()));
    }

    /** The broker that coordinated the group when somebody last asked. */
    public int coordinator(String group) {
        GroupCoordinator known = coordinators.get(group);
        return known == null ? -1 : known.getBrokerId();
    }

    // ---- looking for coordinators; on the loop -------------------------------------------------------------------

    private void looks(CrowdMember member) {
        looking.add(member);
    }

    private void look() {
        if (looking.isEmpty()) {
            return;
        }
        List<CrowdMember> these = List.copyOf(looking);
        looking.clear();
        List<String> groups =
                new ArrayList<>(these.stream().map(CrowdMember::group).collect(Collectors.toCollection(TreeSet::new)));
        for (int from = 0; from < groups.size(); from += GROUPS_PER_CALL) {
            List<String> some = groups.subList(from, Math.min(groups.size(), from + GROUPS_PER_CALL));
            TreeSet<String> names = new TreeSet<>(some);
            ask(
                    some,
                    these.stream()
                            .filter(member -> names.contains(member.group()))
                            .toList());
        }
    }

    private void ask(List<String> groups, List<CrowdMember> these) {
        ManagedChannel channel = askers.computeIfAbsent(
                brokers.get(asked++ % brokers.size()),
                to -> ManagedChannelBuilder.forTarget(to).usePlaintext().build());
        GroupsServiceGrpc.newStub(channel)
                .withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS)
                .findCoordinators(
                        FindCoordinatorsRequest.newBuilder()
                                .addAllGroups(groups)
                                .build(),
                        new Found(these));
    }

    /** Sends members to their coordinators; those without one look on. */
    private final class Found implements StreamObserver<FindCoordinatorsResponse> {
        private final List<CrowdMember> these;

        Found(List<CrowdMember> these) {
            this.these = these;
        }

        @Override
        public void onNext(FindCoordinatorsResponse answer) {
            Map<String, GroupCoordinator> found = new TreeMap<>();
            answer.getCoordinatorsList().forEach(each -> found.put(each.getGroup(), each));
            onLoop(() -> these.forEach(member -> {
                GroupCoordinator coordinator = found.get(member.group());
                if (coordinator == null || coordinator.hasError()) {
                    looks(member);
                } else {
                    coordinators.put(member.group(), coordinator);
                    member.connect(coordinator.getEndpoint());
                }
            }));
        }

        @Override
        public void onError(Throwable failure) {
            onLoop(() -> looking.addAll(these));
        }

        @Override
        public void onCompleted() {}
    }

    private void onLoop(Runnable task) {
        if (!loop.isShutdown()) {
            loop.execute(task);
        }
    }

    @Override
    public void close() {
        loop.shutdownNow();
        members.forEach(CrowdMember::close);
        askers.values().forEach(ManagedChannel::shutdownNow);
    }
}
