package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ElectionResult;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.TopicPartitions;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Runs elections that an operator requests. A preferred election only plans the move, which completes once the current
 * leader has finished its pending writes (R14). An unclean election takes effect at once, and only on a leaderless
 * partition.
 */
final class ElectLeaders {
    private ElectLeaders() {}

    static Administration.Result decide(Draft draft, ElectLeadersRequest request) {
        ElectionType type = request.getType();
        if (type != ElectionType.ELECTION_TYPE_PREFERRED && type != ElectionType.ELECTION_TYPE_UNCLEAN) {
            throw new IllegalArgumentException("the election type " + type + " is neither preferred nor unclean");
        }
        if (request.getEveryPartition() == (request.getTopicsCount() > 0)) {
            throw new IllegalArgumentException(
                    "an election request must either list partitions or set every_partition; this one "
                            + (request.getEveryPartition() ? "does both" : "does neither"));
        }
        RequestBounds.check(request.getTopicsList());
        ElectLeadersResponse.Builder response = ElectLeadersResponse.newBuilder();
        if (request.getEveryPartition()) {
            for (TopicImage topic : List.copyOf(draft.image().topics().byName().values())) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    if (isNeeded(topic.partitions().get(number), type)) {
                        response.addResults(elect(draft, topic.name(), number, type));
                    }
                }
            }
        }
        for (TopicPartitions named : request.getTopicsList()) {
            numbers(draft, named).forEach(number -> response.addResults(elect(draft, named.getTopic(), number, type)));
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder().setElectLeaders(response.setRevision(draft.revision())),
                response.getResultsCount());
    }

    private static boolean isNeeded(PartitionState state, ElectionType type) {
        return !state.hasLeader()
                || (type == ElectionType.ELECTION_TYPE_PREFERRED && state.leader() != preferred(state));
    }

    private static List<Integer> numbers(Draft draft, TopicPartitions named) {
        if (named.getPartitionsCount() > 0) {
            return named.getPartitionsList();
        }
        int count = draft.image()
                .topics()
                .named(named.getTopic())
                .map(topic -> topic.partitions().size())
                .orElse(1); // an unknown topic gets one error, for partition 0
        return IntStream.range(0, count).boxed().toList();
    }

    private static ElectionResult elect(Draft draft, String topicName, int number, ElectionType type) {
        Optional<PartitionState> found = NamedPartitions.find(draft.image(), topicName, number);
        ElectionResult.Builder result = ElectionResult.newBuilder()
                .setTopic(topicName)
                .setPartition(number)
                .setLeader(PartitionState.NO_LEADER);
        if (found.isEmpty()) {
            return result.setError(Errors.toStoredMessage(NamedPartitions.missing(draft.image(), topicName, number)))
                    .build();
        }
        TopicImage topic = draft.image().topics().named(topicName).orElseThrow();
        PartitionState state = found.get();
        if (!state.hasLeader()) {
            return electLeaderless(draft, topic, number, type);
        }
        result.setLeader(state.leader());
        return type == ElectionType.ELECTION_TYPE_PREFERRED
                ? electPreferred(draft, topic, number, result)
                : refused(
                                result,
                                ErrorCode.ELECTION_NOT_NEEDED,
                                "broker " + state.leader() + " leads partition " + number + " of topic '" + topicName
                                        + "'; an unclean election is for partitions without a leader")
                        .build();
    }

    /** Elects any replica that the election type allows for a leaderless partition. */
    private static ElectionResult electLeaderless(Draft draft, TopicImage topic, int number, ElectionType type) {
        PartitionState state = topic.partitions().get(number);
        PartitionChange change = draft.changeOf(topic.settings(), state);
        boolean unclean = type == ElectionType.ELECTION_TYPE_UNCLEAN;
        draft.apply(topic, number, unclean ? change.allowUncleanElection() : change);
        PartitionState now =
                NamedPartitions.find(draft.image(), topic.name(), number).orElseThrow();
        ElectionResult.Builder result = ElectionResult.newBuilder()
                .setTopic(topic.name())
                .setPartition(number)
                .setLeader(now.leader());
        if (now.hasLeader()) {
            return result.build();
        }
        String what = "no replica can lead partition " + number + " of topic '" + topic.name() + "': of its replicas "
                + state.replicaIds() + ", in sync " + state.isr() + " and eligible " + state.elr() + ", ";
        return unclean
                ? refused(
                                result,
                                ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                                what + "none can be elected; start one of their brokers")
                        .build()
                : refused(
                                result,
                                ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
                                what + "none is in service; start one of their brokers, or if they are lost for good,"
                                        + " run an unclean election, which may lose records")
                        .build();
    }

    private static ElectionResult electPreferred(
            Draft draft, TopicImage topic, int number, ElectionResult.Builder result) {
        PartitionState state = topic.partitions().get(number);
        int preferred = preferred(state);
        Optional<FlotillaError> invalid = validatePreferredElection(draft, topic, number);
        if (invalid.isPresent()) {
            return result.setError(Errors.toStoredMessage(invalid.get())).build();
        }
        draft.apply(topic, number, draft.changeOf(topic.settings(), state).planNextLeader(preferred));
        return result.setLeader(preferred).setMoving(true).build();
    }

    /** Returns the preferred leader: the first replica, or during a reassignment the first of the target. */
    static int preferred(PartitionState state) {
        return state.plan().reassigns()
                ? state.plan().target().get(0)
                : state.replicas().get(0).brokerId();
    }

    private static Optional<FlotillaError> validatePreferredElection(Draft draft, TopicImage topic, int number) {
        PartitionState state = topic.partitions().get(number);
        int preferred = preferred(state);
        String which = "partition " + number + " of topic '" + topic.name() + "'";
        if (state.leader() == preferred) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.ELECTION_NOT_NEEDED, "broker " + preferred + " leads " + which + " already"));
        }
        if (!state.isr().contains(preferred) || !draft.brokers().eligible(preferred)) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
                    "broker " + preferred + ", the preferred leader of " + which + ", is "
                            + (draft.brokers().eligible(preferred) ? "not in the ISR " + state.isr() : "not in service")
                            + "; retry when it is in sync"));
        }
        return Optional.empty();
    }

    private static ElectionResult.Builder refused(ElectionResult.Builder result, ErrorCode code, String message) {
        return result.setError(Errors.toStoredMessage(FlotillaError.notApplied(code, message)));
    }
}
