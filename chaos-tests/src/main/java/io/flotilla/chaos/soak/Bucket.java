package io.flotilla.chaos.soak;

import io.flotilla.chaos.runbook.Deployment;
import io.flotilla.chaos.runbook.Operator;
import io.flotilla.chaos.soak.SoakChecker.Kind;
import io.flotilla.client.NewTopic;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The soak cluster's remote storage, a directory that all nodes share. */
final class Bucket {
    static final Map<String, String> NODE_CONFIG = Map.of(
            "remote.storage.uri", "file:///backup",
            "remote.storage.cache.bytes", "1048576",
            "remote.log.manager.task.interval.ms", "2000",
            "remote.storage.sweep.interval.ms", "10000",
            "backup.interval.ms", "10000",
            "backup.retention.ms", "30000");

    private static final Duration SWEEP_TIMEOUT = Duration.ofMinutes(2);

    private Bucket() {}

    /** Adds the configs that leave a topic only its last seconds on the brokers. */
    static NewTopic tiered(NewTopic topic) {
        Map<String, String> configs = new HashMap<>(topic.configs());
        configs.putAll(Map.of("remote.storage.enable", "true", "segment.ms", "5000", "local.retention.ms", "1"));
        return topic.withConfigs(configs);
    }

    /** A new cluster refuses tiered topics until a broker has reached the store. */
    static void createFirstTopic(Deployment deployment, NewTopic topic) throws InterruptedException {
        deployment.await("the cluster accepts a tiered topic", () -> {
            try {
                deployment.createTopic(tiered(topic));
                return true;
            } catch (FlotillaException refused) {
                return false;
            }
        });
    }

    /** Waits for the sweep, and returns what the latest checkpoint holds. No client may be writing. */
    static String verify(Operator operator, SoakChecker checker, Clock clock) throws IOException, InterruptedException {
        long beganNanos = clock.nanos();
        String report = operator.verifyCheckpoint();
        while (hasOrphans(report) && clock.nanos() - beganNanos < SWEEP_TIMEOUT.toNanos()) {
            TimeUnit.SECONDS.sleep(5);
            report = operator.verifyCheckpoint();
        }
        if (hasOrphans(report)) {
            checker.report(Kind.ORPHAN, report);
        }
        if (report.lines().noneMatch(line -> line.matches("Tiered: +[1-9].*"))) {
            checker.report(Kind.VACUOUS, "the checkpoint names no tiered object: " + report);
        }
        return report.strip().replaceAll(" +", " ").replace("\n", "; ");
    }

    private static boolean hasOrphans(String report) {
        return report.lines().noneMatch(line -> line.matches("Orphans: +0"));
    }
}
