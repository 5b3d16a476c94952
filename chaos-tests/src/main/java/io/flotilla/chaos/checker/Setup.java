package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What a run tested and where, as lines for a report. What the history does not record is "unknown".
 *
 * @param build the version and commit of the nodes; several after an upgrade
 * @param settings those of the producers, the topic and the network
 * @param host the cores and their load
 */
public record Setup(String build, String settings, String host) {
    private static final String UNKNOWN = "unknown";

    static Setup of(IndexedHistory history) {
        List<Mop.Setting> recorded = mops(history, Act.SETUP, Mop.Setting.class);
        String replicas = history.expectation()
                .map(expected -> Integer.toString(expected.replicas()))
                .orElse(UNKNOWN);
        String others = recorded.stream()
                .filter(setting -> !List.of(Mop.Setting.BUILD, Mop.Setting.ACKS).contains(setting.name()))
                .map(setting -> ", " + setting.name() + " " + setting.value())
                .collect(Collectors.joining());
        return new Setup(
                value(recorded, Mop.Setting.BUILD),
                "acks " + value(recorded, Mop.Setting.ACKS) + ", replication factor " + replicas + others,
                host(mops(history, Act.HOST_LOAD, Mop.HostLoad.class)));
    }

    private static <T extends Mop> List<T> mops(IndexedHistory history, Act act, Class<T> type) {
        return history.ops(act).stream()
                .flatMap(op -> op.mops().stream())
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    private static String value(List<Mop.Setting> recorded, String name) {
        Optional<String> values = recorded.stream()
                .filter(setting -> setting.name().equals(name))
                .map(Mop.Setting::value)
                .reduce((earlier, later) -> earlier + ", then " + later);
        return values.orElse(UNKNOWN);
    }

    private static String host(List<Mop.HostLoad> samples) {
        if (samples.isEmpty()) {
            return UNKNOWN;
        }
        Mop.HostLoad first = samples.getFirst();
        var loads = samples.stream().mapToInt(Mop.HostLoad::hundredths).summaryStatistics();
        if (loads.getMin() < 0) {
            return first.cores() + " cores; load average " + UNKNOWN;
        }
        return String.format(
                Locale.ROOT,
                "%d cores; load average %.1f before the run, %.1f on average and %.1f at most",
                first.cores(),
                first.hundredths() / 100.0,
                loads.getAverage() / 100,
                loads.getMax() / 100.0);
    }
}
