package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Records the messages sent to a member. */
final class RecordingStream implements MemberStream {
    private final List<Assignment> assignments = new ArrayList<>();
    private Optional<FlotillaError> end = Optional.empty();
    private int joins;
    private int heartbeats;

    boolean hasJoined() {
        return joins > 0;
    }

    int acceptedHeartbeats() {
        return heartbeats;
    }

    Optional<FlotillaError> ended() {
        return end;
    }

    List<Assignment> assignments() {
        return List.copyOf(assignments);
    }

    Assignment last() {
        return assignments.get(assignments.size() - 1);
    }

    /** Partitions of all topics in the last assignment. */
    List<Integer> partitions() {
        return assignments.isEmpty()
                ? List.of()
                : last().topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .toList();
    }

    @Override
    public void onJoined(Assignment assignment) {
        joins++;
        assignments.add(assignment);
    }

    @Override
    public void assign(Assignment assignment) {
        assignments.add(assignment);
    }

    @Override
    public void onHeartbeatAccepted(int memberEpoch) {
        heartbeats++;
    }

    @Override
    public void onLeft() {}

    @Override
    public void end(FlotillaError error) {
        end = Optional.of(error);
    }
}
