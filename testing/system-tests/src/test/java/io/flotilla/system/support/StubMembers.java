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
 * Runs {@link StubMember}s of any number of groups on one thread, and batches their coordinator lookups. Thousands of
 * full consumers would load the test's JVM more than the cluster. The test closes it.
 */
public final class StubMembers implements AutoCloseable {
    private static final Clock CLOCK = new SystemClock();
    private static final long LOOKUP_INTERVAL_MS = 50;
    private static final long CALL_MS = 1_000;
    private static final int GROUPS_PER_CALL = 500;

    private final List<String> brokers;
    private final String topic;
    private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final List<StubMember> members = new ArrayList<>();
    /** The result of the last successful lookup, by group. */
    private final Map<String, GroupCoordinator> coordinators = new ConcurrentHashMap<>();
    /** The members that wait for a lookup. Accessed only on the event loop. */
    private final List<StubMember> queued = new ArrayList<>();

    private int lookups;

    /** @param brokers client endpoints, of which some may be down */
    public StubMembers(List<String> brokers, String topic) {
        this.brokers = List.copyOf(brokers);
        this.topic = topic;
        var unused = loop.scheduleWithFixedDelay(this::lookUpQueued, 0, LOOKUP_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Adds a member that joins the group in the background. */
    public StubMember join(String group, String id) {
        StubMember member = new StubMember(new StubMember.Context(loop, CLOCK, this::queueLookup), group, id, topic);
        members.add(member);
        member.begin();
        return member;
    }

    public List<StubMember> members() {
        return members;
    }

    /** The number of groups that each broker coordinates, according to the last lookups. */
    public Map<Integer, Long> groupsByBroker() {
        return coordinators.values().stream()
                .collect(Collectors.groupingBy(GroupCoordinator::getBrokerId, TreeMap::new, Collectors.counting()));
    }

    /** The group's coordinator in the last lookup, or -1. */
    public int coordinator(String group) {
        GroupCoordinator known = coordinators.get(group);
        return known == null ? -1 : known.getBrokerId();
    }

    private void queueLookup(StubMember member) {
        queued.add(member);
    }

    private void lookUpQueued() {
        if (queued.isEmpty()) {
            return;
        }
        List<StubMember> waiting = List.copyOf(queued);
        queued.clear();
        List<String> groups =
                new ArrayList<>(waiting.stream().map(StubMember::group).collect(Collectors.toCollection(TreeSet::new)));
        for (int from = 0; from < groups.size(); from += GROUPS_PER_CALL) {
            List<String> some = groups.subList(from, Math.min(groups.size(), from + GROUPS_PER_CALL));
            TreeSet<String> names = new TreeSet<>(some);
            findCoordinators(
                    some,
                    waiting.stream()
                            .filter(member -> names.contains(member.group()))
                            .toList());
        }
    }

    private void findCoordinators(List<String> groups, List<StubMember> waiting) {
        ManagedChannel channel = channels.computeIfAbsent(
                brokers.get(lookups++ % brokers.size()),
                to -> ManagedChannelBuilder.forTarget(to).usePlaintext().build());
        GroupsServiceGrpc.newStub(channel)
                .withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS)
                .findCoordinators(
                        FindCoordinatorsRequest.newBuilder()
                                .addAllGroups(groups)
                                .build(),
                        new LookupResponse(waiting));
    }

    /** Connects members to their coordinators, and queues the others for another lookup. */
    private final class LookupResponse implements StreamObserver<FindCoordinatorsResponse> {
        private final List<StubMember> waiting;

        LookupResponse(List<StubMember> waiting) {
            this.waiting = waiting;
        }

        @Override
        public void onNext(FindCoordinatorsResponse response) {
            Map<String, GroupCoordinator> found = new TreeMap<>();
            response.getCoordinatorsList().forEach(each -> found.put(each.getGroup(), each));
            onLoop(() -> waiting.forEach(member -> {
                GroupCoordinator coordinator = found.get(member.group());
                if (coordinator == null || coordinator.hasError()) {
                    queueLookup(member);
                } else {
                    coordinators.put(member.group(), coordinator);
                    member.connect(coordinator.getEndpoint());
                }
            }));
        }

        @Override
        public void onError(Throwable failure) {
            onLoop(() -> queued.addAll(waiting));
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
        members.forEach(StubMember::close);
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
