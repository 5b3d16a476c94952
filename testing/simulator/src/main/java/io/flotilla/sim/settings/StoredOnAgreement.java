package io.flotilla.sim.settings;

import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.Startup;
import io.flotilla.sim.settings.FileKey.Owners;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A stored value changes when the files agree, and only then. Each revision is compared with the files that the
 * registered processes really read, not with the metadata's copies.
 */
public final class StoredOnAgreement implements Predicate {
    public static final String CHANGES = "settings: stored values changed";

    private final List<Node> nodes;
    private final List<Integer> voters;
    private final Consumer<String> count;
    private long checkedRevision;
    /** Whether every voter has registered. */
    private boolean founded;

    /** @param count increments an activity count */
    public StoredOnAgreement(List<Node> nodes, List<Integer> voters, Consumer<String> count) {
        this.nodes = nodes;
        this.voters = voters;
        this.count = count;
    }

    static Optional<String> stored(MetadataImage image, FileKey key) {
        return key.in(image.brokerConfigs().of(BrokerConfigsImage.STATIC_CONTROLLER));
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (; checkedRevision < cluster.controller().image().revision(); checkedRevision++) {
            MetadataImage before = cluster.controller().at(checkedRevision).orElseThrow();
            MetadataImage after = cluster.controller().at(checkedRevision + 1).orElseThrow();
            if (after.featureLevel() >= FeatureRange.CLUSTER_SETTINGS) {
                verify(before, after);
            }
            founded |= after.brokers().byId().keySet().containsAll(voters);
        }
    }

    private void verify(MetadataImage before, MetadataImage after) {
        Map<Integer, Startup> earlier = registered(before);
        Map<Integer, Startup> files = registered(after);
        Optional<Integer> restarted = files.keySet().stream()
                .filter(id -> !Objects.equals(files.get(id), earlier.get(id)))
                .findFirst();
        boolean otherDisk = restarted.isPresent() && hasOtherDisk(before, after, restarted.get());
        for (FileKey key : FileKey.values()) {
            Optional<String> old = stored(before, key);
            Optional<String> now = stored(after, key);
            List<Optional<String>> allowed = List.of(old);
            if (!founded) {
                allowed = founding(key, after);
            } else if (before.featureLevel() < FeatureRange.CLUSTER_SETTINGS) {
                allowed = List.of(key.in(nodes.get(0).file())); // the files are equal until the upgrade
            } else if (restarted.isPresent()) {
                allowed = onRegistration(key, old, restarted.get(), earlier, files, otherDisk);
                if (!now.equals(old)) {
                    count.accept(CHANGES);
                    count.accept(now.isPresent() ? "settings: values stored" : "settings: values removed");
                }
            }
            check(
                    allowed.contains(now),
                    "%s was %s and is %s in revision %d, instead of one of %s; the registered files had %s and have %s",
                    key.key(),
                    old,
                    now,
                    after.revision(),
                    allowed,
                    values(key, earlier),
                    values(key, files));
            verifyEditMarks(key, after, values(key, files));
        }
    }

    /** A disk that was offline at the previous registration cannot show the controller that it was kept. */
    private static boolean hasOtherDisk(MetadataImage before, MetadataImage after, int id) {
        var disks = after.brokers().broker(id).orElseThrow().logDirs();
        return before.brokers()
                .broker(id)
                .filter(earlier -> !earlier.logDirs().containsAll(disks))
                .isPresent();
    }

    /** A stale mark could make the removal of a node apply a value that is no edit. */
    private void verifyEditMarks(FileKey key, MetadataImage image, Map<Integer, Optional<String>> values) {
        String marked = image.brokerConfigs().of(BrokerConfigsImage.MARKS).get("edited." + key.key());
        for (String id : marked == null ? new String[0] : marked.split(",", -1)) {
            Optional<String> value = values.getOrDefault(Integer.valueOf(id), Optional.empty());
            check(
                    value.isPresent() && !value.equals(stored(image, key)),
                    "revision %d marks %s as edited on node %s, whose file has %s; the stored value is %s",
                    image.revision(),
                    key.key(),
                    id,
                    value,
                    stored(image, key));
        }
    }

    /** Some voter's value. Once all have registered before the first topic, one file cannot prevail over all others. */
    private List<Optional<String>> founding(FileKey key, MetadataImage after) {
        List<Optional<String>> all =
                nodes.stream().map(node -> key.in(node.file())).toList();
        boolean complete = after.brokers().byId().keySet().containsAll(voters)
                && after.topics().partitionCount() == 0;
        return all.stream()
                .filter(value -> complete && Collections.frequency(all, value) >= all.size() - 1)
                .findFirst()
                .map(List::of)
                .orElseGet(() -> nodes.stream()
                        .filter(node -> voters.contains(node.id()))
                        .map(node -> key.in(node.file()))
                        .toList());
    }

    private List<Optional<String>> onRegistration(
            FileKey key,
            Optional<String> stored,
            int id,
            Map<Integer, Startup> earlier,
            Map<Integer, Startup> files,
            boolean otherDisk) {
        Map<Integer, Optional<String>> owners = values(key, files);
        if (key.owners() == Owners.CONTROLLERS) {
            owners.keySet().retainAll(voters);
        }
        Optional<String> value = owners.getOrDefault(id, Optional.empty());
        Startup previous = earlier.get(id);
        Startup current = files.get(id);
        Optional<String> had = previous == null ? Optional.empty() : key.in(previous.file());
        if (key.owners() == Owners.EITHER && value.isPresent()) {
            owners.entrySet()
                    .removeIf(file ->
                            !voters.contains(file.getKey()) && file.getValue().isEmpty());
        }
        boolean agreed = owners.containsKey(id) && owners.values().stream().allMatch(value::equals);
        if (!agreed || value.equals(had)) {
            return List.of(stored);
        } else if (value.isPresent()) {
            return List.of(value);
        } else if (previous == null || current == null || !had.equals(stored) || current.lostAllDisksSince(previous)) {
            return List.of(stored);
        }
        return current.keptAllDisksSince(previous) && !otherDisk ? List.of(value) : List.of(value, stored);
    }

    private Map<Integer, Startup> registered(MetadataImage image) {
        Map<Integer, Startup> registered = new TreeMap<>();
        for (Node node : nodes) {
            image.brokers()
                    .broker(node.id())
                    .map(BrokerRegistration::incarnation)
                    .ifPresent(incarnation -> registered.put(node.id(), node.startup(incarnation)));
        }
        return registered;
    }

    private static Map<Integer, Optional<String>> values(FileKey key, Map<Integer, Startup> files) {
        Map<Integer, Optional<String>> values = new TreeMap<>();
        files.forEach((id, startup) -> values.put(id, key.in(startup.file())));
        return values;
    }
}
