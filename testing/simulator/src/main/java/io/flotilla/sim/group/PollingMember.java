package io.flotilla.sim.group;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.ApiCalls;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** A KIP-848 consumer. As Kafka's does, it sends all fields after an error, and otherwise only what has changed. */
final class PollingMember extends KafkaMember {
    private final GroupChecker checker;
    private final Set<PartitionId> owned = new TreeSet<>();
    private int epoch;
    private boolean reportsOwned = true;

    PollingMember(ClientContext context, GroupChecker checker, MemberId id) {
        super(context, id);
        this.checker = checker;
    }

    @Override
    void step() {
        ConsumerHeartbeat heartbeat = heartbeat(epoch);
        reportsOwned = false;
        client.call(api -> api.kafka().poll(heartbeat, CALLER), this::onAssignment, code -> {
            if (code == ErrorCode.UNKNOWN_MEMBER_ID || code == ErrorCode.FENCED_MEMBER_EPOCH) {
                epoch = ConsumerHeartbeat.JOIN;
                own(Set.of());
            }
            reportsOwned = true;
            stepWithin(300);
        });
    }

    private ConsumerHeartbeat heartbeat(int memberEpoch) {
        List<NamedPartitions> reported = owned.stream()
                .map(each ->
                        new NamedPartitions(new NamedTopic("", Optional.of(each.topic())), List.of(each.partition())))
                .toList();
        return new ConsumerHeartbeat(
                id.group(),
                id.toString(),
                memberEpoch,
                new ConsumerHeartbeat.Options(Optional.empty(), Optional.empty(), "", 5_000, "", ""),
                Optional.of(context.names().stream().map(name -> name.topic()).toList())
                        .filter(topics -> memberEpoch == ConsumerHeartbeat.JOIN),
                Optional.empty(),
                Optional.of(reported).filter(partitions -> reportsOwned));
    }

    private void onAssignment(Assignment assignment) {
        epoch = assignment.memberEpoch();
        Set<PartitionId> next = new TreeSet<>();
        assignment
                .topics()
                .forEach(topic -> topic.partitions().forEach(index -> next.add(new PartitionId(topic.id(), index))));
        reportsOwned = !next.equals(owned);
        own(next);
        stepWithin(assignment.heartbeatIntervalMs());
    }

    private void own(Set<PartitionId> next) {
        owned.stream()
                .filter(each -> !next.contains(each))
                .forEach(each -> checker.ends(id.group(), id.toString(), each));
        next.stream()
                .filter(each -> !owned.contains(each))
                .forEach(each -> checker.begins(id.group(), id.toString(), each));
        owned.clear();
        owned.addAll(next);
    }

    @Override
    public Set<PartitionId> reads() {
        return owned;
    }

    @Override
    public void kill() {
        super.kill();
        own(Set.of());
    }

    @Override
    ApiCalls.Request<Assignment> leaveRequest() {
        own(Set.of());
        ConsumerHeartbeat leave = heartbeat(ConsumerHeartbeat.LEAVE);
        return api -> api.kafka().poll(leave, CALLER);
    }
}
