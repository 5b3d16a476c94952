package io.flotilla.server.controller;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.command.DeltaListener;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery.Survivor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Recovers a metadata quorum from the directory of one stopped voter: the survivor of a lost majority, or a restored
 * copy.
 */
public final class MetadataRecovery {
    private MetadataRecovery() {}

    /**
     * The result of an inspection or recovery.
     *
     * @param voters the quorum's voters, as "id@host:port"
     * @param term of the last log entry
     * @param index of the last log entry
     * @param writtenAtMs time of the last write to the log, in milliseconds since the Unix epoch
     * @param revision of the stored metadata
     * @param mirroredTopics those that are not promoted, by mirror
     * @param backup the copy of the previous storage; empty if nothing was changed
     */
    public record Report(
            int nodeId,
            String clusterId,
            List<String> voters,
            long term,
            long index,
            long writtenAtMs,
            long revision,
            String historyId,
            int topics,
            int brokers,
            boolean alone,
            Map<String, List<String>> mirroredTopics,
            Optional<Path> backup) {}

    /**
     * Reads the survivor's state without changing it.
     *
     * @throws IOException if the directory is locked, corrupt or not a voter's; the message says what to do
     */
    public static Report inspect(Path directory) throws IOException {
        try (LostMajorityRecovery lost = LostMajorityRecovery.open(directory)) {
            ControllerState state = new ControllerState(DeltaListener.NONE);
            return report(lost.replay(state), state.image(), Optional.empty());
        }
    }

    /** Makes the survivor the only voter of a new quorum with a new history, or completes an interrupted recovery. */
    public static Report recover(Path directory) throws IOException {
        try (LostMajorityRecovery lost = LostMajorityRecovery.open(directory)) {
            Optional<Path> finished = lost.finishInterrupted();
            ControllerState state = new ControllerState(DeltaListener.NONE);
            Survivor survivor = lost.replay(state);
            if (finished.isPresent()) {
                return report(survivor, state.image(), finished);
            }
            UUID quorum = UUID.randomUUID();
            state.beginHistory(quorum.toString());
            Path backup = lost.createQuorum(quorum, state.capture());
            return report(survivor, state.image(), Optional.of(backup));
        }
    }

    private static Report report(Survivor survivor, MetadataImage image, Optional<Path> backup) {
        return new Report(
                survivor.identity().nodeId(),
                survivor.identity().clusterId(),
                survivor.voters().stream().map(Voter::toString).toList(),
                survivor.term(),
                survivor.index(),
                survivor.writtenAtMs(),
                image.revision(),
                image.historyId(),
                image.topics().byName().size(),
                image.brokers().all().size(),
                survivor.isAlone(),
                image.topics().byName().values().stream()
                        .filter(TopicImage::isMirrored)
                        .collect(Collectors.groupingBy(
                                topic -> topic.mirror().orElseThrow().mirror(),
                                TreeMap::new,
                                Collectors.mapping(TopicImage::name, Collectors.toList()))),
                backup);
    }
}
