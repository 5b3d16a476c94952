package io.flotilla.quorum.command.decision;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.proto.internal.v1.CommandResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Accumulates a decision's records and the resulting image, so that each step of a command sees the effect of the
 * previous steps. Create one per command.
 */
public final class Draft {
    private final long baseRevision;
    private final List<MetadataRecord> records = new ArrayList<>();
    private final List<RiskyElection> riskyElections = new ArrayList<>();
    private MetadataImage image;

    public Draft(MetadataImage image) {
        this.baseRevision = image.revision();
        this.image = image;
    }

    /** Returns the change for a partition, or empty to leave it unchanged. */
    public interface PartitionRule {
        Optional<PartitionChange> change(TopicSettings settings, PartitionState state);
    }

    /** The image with the records so far. */
    public MetadataImage image() {
        return image;
    }

    public BrokersImage brokers() {
        return image.brokers();
    }

    /** The revision that this decision's records will create. */
    public long nextRevision() {
        return baseRevision + 1;
    }

    /** The revision after this decision: {@link #nextRevision}, or the current one if there are no records. */
    public long revision() {
        return records.isEmpty() ? baseRevision : nextRevision();
    }

    public boolean changesNothing() {
        return records.isEmpty();
    }

    public void add(MetadataRecord record) {
        records.add(record);
        image = Replay.one(image, record);
    }

    public void add(List<MetadataRecord> several) {
        records.addAll(several);
        image = Replay.all(image, several);
    }

    /** Starts a partition change that takes broker eligibility from this draft. */
    public PartitionChange changeOf(TopicSettings settings, PartitionState state) {
        BrokersImage brokers = image.brokers();
        return new PartitionChange(state, settings, brokers::eligible);
    }

    /** Applies a rule to every partition, in the order of topic names and partition numbers. */
    public void changePartitions(PartitionRule rule) {
        for (TopicImage topic : image.topics().byName().values()) {
            changePartitions(topic, rule);
        }
    }

    /** Applies a rule to one topic's partitions. The changes are added at the end, so the rule does not see them. */
    public void changePartitions(TopicImage topic, PartitionRule rule) {
        TopicSettings settings = topic.settings();
        List<MetadataRecord> changes = new ArrayList<>();
        int number = 0;
        for (PartitionState state : topic.partitions()) {
            Optional<PartitionChange> change = rule.change(settings, state);
            if (change.isPresent()) {
                decide(topic, number, change.get(), changes::add);
            }
            number++;
        }
        add(changes);
    }

    public void apply(TopicImage topic, int number, PartitionChange change) {
        decide(topic, number, change, this::add);
    }

    private void decide(
            TopicImage topic, int number, PartitionChange change, Consumer<? super MetadataRecord> decided) {
        change.build().ifPresent(changed -> {
            decided.accept(new PartitionSet(topic.id(), number, changed.state()));
            changed.election()
                    .filter(Elections.Kind::risky)
                    .ifPresent(kind -> riskyElections.add(new RiskyElection(
                            new PartitionId(topic.id(), number),
                            topic.name(),
                            changed.state().leader(),
                            kind)));
            if (changed.election().filter(Elections.Kind::risky).isPresent()) {
                onPossibleLoss(topic, number, changed.state());
            }
        });
    }

    /**
     * Records that a new leader may lack committed records. That of a tiered partition then compares its log with the
     * manifest. If the records were manifests, their objects must not be swept as orphans.
     */
    public void onPossibleLoss(TopicImage topic, int number, PartitionState state) {
        if (topic.tiering().isEnabled()) {
            add(new MetadataRecord.TopicTieringSet(topic.id(), topic.tiering().uncleanAt(number, state.leaderEpoch())));
        } else if (topic.name().equals(InternalTopics.REMOTE)) {
            setGenerations(image.remote().retired());
        }
    }

    public void setGenerations(RemoteGenerations generations) {
        if (!generations.equals(image.remote())) {
            add(new MetadataRecord.RemoteGenerationsSet(generations));
        }
    }

    public Decision accept() {
        return accept(CommandResult.getDefaultInstance());
    }

    public Decision accept(CommandResult response) {
        return accept(() -> response);
    }

    /** @param response called only on the node that received the request */
    public Decision accept(Supplier<CommandResult> response) {
        return new Decision.Accepted(records, response, riskyElections, image);
    }
}
