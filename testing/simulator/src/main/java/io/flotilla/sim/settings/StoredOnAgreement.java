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
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A stored value changes when the files agree, and only then. From feature level 18, an omitted key never grants or
 * deletes more, and a revocation in all files ends a dynamic default. Each revision is compared with the files that the
 * registered processes really read, not with the metadata's copies.
 */
public final class StoredOnAgreement implements Predicate {
    public static final String CHANGES = "settings: stored values changed";

    private final List<Node> nodes;
    private final List<Integer> voters;
    private final Consumer<String> count;
    /** By node, the changes of files that are not stored yet; false if the node may count as having lost its disks. */
    private final Map<FileKey, Map<Integer, Boolean>> edits = new EnumMap<>(FileKey.class);

    private final Map<FileKey, Map<Integer, Boolean>> removals = new EnumMap<>(FileKey.class);

    private long checkedRevision;
    /** Whether every voter has registered. */
    private boolean founded;

    /** @param count increments an activity count */
    public StoredOnAgreement(List<Node> nodes, List<Integer> voters, Consumer<String> count) {
        this.nodes = nodes;
        this.voters = voters;
        this.count = count;
        for (FileKey key : FileKey.values()) {
            edits.put(key, new TreeMap<>());
            removals.put(key, new TreeMap<>());
        }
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
        Optional<Integer> left =
                earlier.keySet().stream().filter(id -> !files.containsKey(id)).findFirst();
        left.ifPresent(id -> count.accept("settings: nodes removed"));
        boolean ordered = before.featureLevel() >= FeatureRange.SETTING_ORDER;
        for (FileKey key : FileKey.values()) {
            Optional<String> old = stored(before, key);
            Optional<String> now = stored(after, key);
            var state = new KeyState(key, old, values(key, files), ordered);
            if (ordered && restarted.filter(id -> !earlier.containsKey(id)).isEmpty()) {
                state.abstaining.addAll(withoutAuthorizer(key, after, files));
            }
            List<Optional<String>> allowed = List.of(old);
            if (!founded) {
                allowed = founding(key, after);
            } else if (before.featureLevel() < FeatureRange.CLUSTER_SETTINGS) {
                allowed = List.of(key.in(nodes.get(0).file())); // the files are equal until the upgrade
            } else if (restarted.isPresent()) {
                int id = restarted.get();
                allowed = state.onRegistration(
                        id, earlier.get(id), Objects.requireNonNull(files.get(id)), hasOtherDisk(before, after, id));
                countChange(old, now, "");
            } else if (left.isPresent()) {
                allowed = state.onDeparture(left.get());
                countChange(old, now, " because a node left");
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
            if (!files.equals(earlier)) {
                verifyDynamicDefault(key, before, after, ordered);
            }
            if (!now.equals(old)) {
                state.edited.clear();
                state.removed.clear();
            } else if (ordered && key.isSecurityKey() && dynamic(after, key).isPresent()) {
                // Setting the default, even to the value that it has, voids the earlier edits.
                state.edited.replaceAll((id, certain) -> false);
            }
        }
    }

    private static List<Integer> withoutAuthorizer(FileKey key, MetadataImage image, Map<Integer, Startup> files) {
        boolean enforced = !stored(image, FileKey.AUTHORIZER).orElse("").isEmpty();
        return values(FileKey.AUTHORIZER, files).entrySet().stream()
                .filter(file -> file.getValue().orElse("").isEmpty())
                .map(Map.Entry::getKey)
                .filter(id -> enforced && key.isSecurityKey() && key != FileKey.AUTHORIZER)
                .toList();
    }

    private void countChange(Optional<String> old, Optional<String> now, String cause) {
        if (!now.equals(old)) {
            count.accept(CHANGES);
            count.accept((now.isPresent() ? "settings: values stored" : "settings: values removed") + cause);
        }
    }

    private static Optional<String> dynamic(MetadataImage image, FileKey key) {
        return key.in(image.brokerConfigs().of(BrokerConfigsImage.ALL));
    }

    private void verifyDynamicDefault(FileKey key, MetadataImage before, MetadataImage after, boolean ordered) {
        Optional<String> had = dynamic(before, key);
        Optional<String> has = dynamic(after, key);
        Optional<String> agreed = stored(after, key);
        boolean edited = ordered && key.isSecurityKey() && !agreed.equals(stored(before, key));
        boolean revokes = edited && had.isPresent() && !key.exceeds(agreed, had);
        check(
                has.isEmpty()
                        ? had.isEmpty() || edited
                        : (has.equals(had) || (edited && !key.exceeds(has, had))) && !revokes,
                "the dynamic default of %s was %s and is %s in revision %d; the stored value was %s and is %s",
                key.key(),
                had,
                has,
                after.revision(),
                stored(before, key),
                agreed);
        if (revokes) {
            count.accept("settings: dynamic defaults replaced");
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

    /** One key in one revision. Each event returns the stored values that it allows. */
    private final class KeyState {
        private final FileKey key;
        private final Optional<String> stored;
        private final Map<Integer, Optional<String>> owners;
        private final boolean ordered;
        private final Map<Integer, Boolean> edited;
        private final Map<Integer, Boolean> removed;
        /** The nodes whose files cannot have the key, and so hold no edit back. */
        private final Set<Integer> abstaining = new TreeSet<>();

        KeyState(FileKey key, Optional<String> stored, Map<Integer, Optional<String>> values, boolean ordered) {
            this.key = key;
            this.stored = stored;
            this.owners = values;
            this.ordered = ordered;
            this.edited = Objects.requireNonNull(edits.get(key));
            this.removed = Objects.requireNonNull(removals.get(key));
            if (key.owners() == Owners.CONTROLLERS) {
                owners.keySet().retainAll(voters);
            }
        }

        List<Optional<String>> onRegistration(int id, @Nullable Startup previous, Startup current, boolean otherDisk) {
            if (!owners.containsKey(id)) {
                return List.of(stored);
            }
            Optional<String> value = key.in(current.file());
            Optional<String> had = previous == null ? Optional.empty() : key.in(previous.file());
            if (value.equals(had)) {
                return afterRemovals();
            }
            edited.remove(id);
            removed.remove(id);
            if (previous != null && !current.lostAllDisksSince(previous)) {
                boolean certain = current.keptAllDisksSince(previous) && !otherDisk;
                if (value.isPresent() && !value.equals(stored)) {
                    edited.put(id, certain);
                } else if (value.isEmpty() && had.equals(stored) && !ordered && agree(value)) {
                    return certain ? List.of(value) : List.of(value, stored);
                } else if (value.isEmpty() && had.equals(stored) && ordered && mayRemove(current)) {
                    removed.put(id, certain);
                }
            }
            if (value.isEmpty() || !agree(value)) {
                return afterRemovals();
            }
            removed.clear(); // also if that value was stored already
            return List.of(value);
        }

        private boolean mayRemove(Startup node) {
            return !key.exceeds(Optional.empty(), stored)
                    && (!key.isSecurityKey()
                            || FileKey.AUTHORIZER.in(node.file()).isPresent());
        }

        List<Optional<String>> onDeparture(int id) {
            edited.remove(id);
            removed.remove(id);
            Optional<String> value =
                    owners.values().stream().flatMap(Optional::stream).findFirst();
            if (value.isEmpty() || !agree(value)) {
                return afterRemovals();
            }
            boolean safer = (ordered || key.key().contains("retention"))
                    && key.exceeds(stored, value)
                    && !key.exceeds(value, stored);
            if (safer || Collections.frequency(edited.values(), true) >= 2) {
                return List.of(value);
            }
            return edited.size() >= 2 ? List.of(value, stored) : List.of(stored);
        }

        private List<Optional<String>> afterRemovals() {
            if (removed.isEmpty() || !agree(Optional.empty())) {
                return List.of(stored);
            }
            return removed.containsValue(true) ? List.of(Optional.empty()) : List.of(Optional.empty(), stored);
        }

        private boolean agree(Optional<String> value) {
            return owners.entrySet().stream()
                    .allMatch(file -> file.getValue().equals(value)
                            || abstaining.contains(file.getKey())
                            || (key.owners() == Owners.EITHER
                                    && !voters.contains(file.getKey())
                                    && file.getValue().isEmpty()));
        }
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
