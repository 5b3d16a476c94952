package io.flotilla.server.diagnostics;

import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.ErrorMessages;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A node's files for a bug report. They leave out its log, its JVM options and its environment, in which no rule could
 * find every secret or record.
 */
final class NodeFiles {
    static final int CHARS_MAX = 1 << 20;

    private static final int FRAMES_MAX = 64;

    private NodeFiles() {}

    static Map<String, String> of(NodeConfig config, String version, String metrics) {
        return Map.of(
                "version.txt", platform(version),
                "config.txt", cut(settings(config.settings())),
                "metrics.txt", cut(metrics).lines().map(Redaction::of).collect(Collectors.joining("\n", "", "\n")),
                "threads.txt", cut(threads()));
    }

    /** The values that the quorum holds for the node. They override its file, which may not have them at all. */
    static String clusterSettings(MetadataImage image, int nodeId) {
        Map<String, String> values = new TreeMap<>(ClusterSettings.configured(image));
        values.putAll(image.brokerConfigs().of(BrokerConfigsImage.ALL));
        values.putAll(image.brokerConfigs().of(nodeId));
        return cut(values.entrySet().stream()
                .map(entry -> line(entry.getKey(), entry.getValue()))
                .collect(Collectors.joining()));
    }

    private static String line(String key, String value) {
        return key + "=" + ErrorMessages.escape(Redaction.of(value)) + "\n";
    }

    private static String platform(String version) {
        return "Flotilla " + version + "\nJava " + Runtime.version() + " ("
                + System.getProperty("java.vendor") + ")\n" + System.getProperty("os.name") + " "
                + System.getProperty("os.version") + " " + System.getProperty("os.arch") + ", "
                + Runtime.getRuntime().availableProcessors() + " processors\n";
    }

    /** The values of secret keys are hidden already. */
    private static String settings(List<NodeConfig.Setting> settings) {
        return settings.stream()
                .filter(NodeConfig.Setting::given)
                .map(setting -> line(setting.key(), setting.value()))
                .collect(Collectors.joining());
    }

    private static String threads() {
        var text = new StringBuilder();
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, FRAMES_MAX)) {
            text.append(thread.getThreadName()).append(' ').append(thread.getThreadState());
            if (thread.getLockOwnerName() != null) {
                text.append(", waiting for ").append(thread.getLockOwnerName());
            }
            for (StackTraceElement frame : thread.getStackTrace()) {
                text.append("\n    at ").append(frame);
            }
            text.append("\n\n");
        }
        return text.toString();
    }

    private static String cut(String text) {
        return text.length() <= CHARS_MAX
                ? text
                : text.substring(0, text.lastIndexOf('\n', CHARS_MAX) + 1) + "[cut off at " + CHARS_MAX + " of "
                        + text.length() + " characters]\n";
    }
}
