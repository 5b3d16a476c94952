package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.ListenerSettings.Protection;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides the {@link ListenerSettings}: the protection that the listeners of one name need, and their principal rules.
 * Each method expects the draft to have the nodes' new files. The rules are in docs/design/cluster-settings.md.
 */
final class StoreListeners {
    private StoreListeners() {}

    /**
     * @param files those that count towards an agreement, with {@code file}
     * @param previous the file of the node's previous process; without values if there was none
     */
    static void register(
            Draft draft, List<StaticConfig> files, StaticConfig previous, StaticConfig file, boolean keptStorage) {
        boolean empty = draft.image().topics().partitionCount() == 0;
        for (String listener : ListenerSettings.listeners(file)) {
            List<StaticConfig> namesakes = ListenerSettings.namesakes(files, listener);
            // A listener that is new on its node shows how the cluster was meant to be. One that changes is a rollout.
            boolean added = !ListenerSettings.has(previous, listener);
            for (Protection protection : Protection.values()) {
                long providers = providers(namesakes, listener, protection);
                if (ListenerSettings.provides(file, listener, protection)) {
                    if (providers == namesakes.size() || (added && (empty || 2 * providers > namesakes.size()))) {
                        store(draft, protection.entry(listener), Optional.of("true"));
                    }
                } else if (providers == 0
                        && (ListenerSettings.isMigrating(file)
                                || (keptStorage && ListenerSettings.provides(previous, listener, protection)))) {
                    store(draft, protection.entry(listener), Optional.empty());
                }
            }
            for (BrokerConfigKey key : ListenerSettings.RULES) {
                String entry = ListenerSettings.entry(listener, key.key());
                Optional<String> now = value(file, entry);
                Optional<String> old = value(previous, entry);
                long same = namesakes.stream()
                        .filter(other -> value(other, entry).equals(now))
                        .count();
                boolean removed =
                        keptStorage && old.isPresent() && old.equals(ListenerSettings.stored(draft.image(), entry));
                if ((same == namesakes.size() && (now.isPresent() ? !now.equals(old) : removed))
                        || (now.isPresent() && added && empty && 2 * same > namesakes.size())) {
                    store(draft, entry, now);
                }
            }
        }
        if (keptStorage) {
            leave(draft, previous);
        }
    }

    /** Forgets the listeners that only this file had, and requires what all remaining namesakes provide. */
    static void leave(Draft draft, StaticConfig gone) {
        List<StaticConfig> files = StaticConfig.allIn(draft.image());
        for (String listener : ListenerSettings.listeners(gone)) {
            List<StaticConfig> namesakes = ListenerSettings.namesakes(files, listener);
            if (!namesakes.isEmpty()) {
                requireCommon(draft, namesakes, listener);
                continue;
            }
            for (Protection protection : Protection.values()) {
                store(draft, protection.entry(listener), Optional.empty());
            }
            ListenerSettings.RULES.forEach(
                    key -> store(draft, ListenerSettings.entry(listener, key.key()), Optional.empty()));
        }
    }

    /** In the upgrade to feature level 17, which closes no listener. The files have no {@link #differences}. */
    static void seed(Draft draft, List<StaticConfig> files) {
        for (String listener : listeners(files)) {
            List<StaticConfig> namesakes = ListenerSettings.namesakes(files, listener);
            requireCommon(draft, namesakes, listener);
            for (BrokerConfigKey key : ListenerSettings.RULES) {
                String entry = ListenerSettings.entry(listener, key.key());
                store(draft, entry, value(namesakes.get(0), entry));
            }
        }
    }

    /** Describes the principal rules on which listeners of the same name disagree. */
    static List<String> differences(List<StaticConfig> files) {
        List<String> differences = new ArrayList<>();
        for (String listener : listeners(files)) {
            for (BrokerConfigKey key : ListenerSettings.RULES) {
                String entry = ListenerSettings.entry(listener, key.key());
                Map<String, Set<Integer>> nodes = new TreeMap<>();
                ListenerSettings.namesakes(files, listener)
                        .forEach(file -> nodes.computeIfAbsent(
                                        value(file, entry).orElse("not set"), any -> new TreeSet<>())
                                .add(file.nodeId()));
                if (nodes.size() > 1) {
                    differences.add(nodes.entrySet().stream()
                            .map(same -> same.getKey() + " on nodes " + same.getValue())
                            .collect(Collectors.joining(", ", entry + " is ", "")));
                }
            }
        }
        return differences;
    }

    private static Set<String> listeners(List<StaticConfig> files) {
        Set<String> listeners = new TreeSet<>();
        files.forEach(file -> listeners.addAll(ListenerSettings.listeners(file)));
        return listeners;
    }

    private static void requireCommon(Draft draft, List<StaticConfig> namesakes, String listener) {
        for (Protection protection : Protection.values()) {
            if (providers(namesakes, listener, protection) == namesakes.size()) {
                store(draft, protection.entry(listener), Optional.of("true"));
            }
        }
    }

    private static long providers(List<StaticConfig> files, String listener, Protection protection) {
        return files.stream()
                .filter(file -> ListenerSettings.provides(file, listener, protection))
                .count();
    }

    private static Optional<String> value(StaticConfig file, String entry) {
        return Optional.ofNullable(file.values().get(entry));
    }

    private static void store(Draft draft, String entry, Optional<String> value) {
        BrokerConfigs.set(draft, BrokerConfigsImage.MARKS, entry, value);
    }
}
