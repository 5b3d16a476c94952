package io.flotilla.chaos.runbook;

import static io.flotilla.chaos.runbook.Runbooks.expect;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.runbook.Runbooks.Runbook;
import io.flotilla.client.AcknowledgeType;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueConsumer;
import io.flotilla.model.error.FlotillaException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The remedies of monitoring.md for alerts that need no recovery. Each first causes the alert's condition. */
record AlertRunbooks(Deployment deployment, Operator operator) {
    private static final int VALUE_BYTES = 256 << 10;

    List<Runbook> all() {
        return List.of(
                new Runbook("wrong clock", this::wrongClock),
                new Runbook("discarded queue records", this::discardedRecords),
                new Runbook("full key-value store", this::fullStore));
    }

    private void wrongClock() throws IOException, InterruptedException {
        ContainerNode node = deployment.addBrokerWithFakeTime();
        node.setClockOffset(Duration.ofDays(30));
        deployment.await("the broker pauses expiry", () -> node.log().contains("Expiry is paused"));
        awaitMetric(node.address(), "clock_expiry_paused 1");
        node.setClockOffset(Duration.ZERO);
        awaitMetric(node.address(), "clock_expiry_paused 0");
        operator.decommission(node);
    }

    private void discardedRecords() throws IOException, InterruptedException {
        deployment.createTopic(new NewTopic("mail", 1, 3));
        deployment.write("mail", 1);
        rejectMail();
        awaitMetric("{" + deployment.join(ContainerNode::address) + "}", "share_group_dropped_total.*mailers.* 1");
        operator.shell("""
                flotilla topics $admin --create --topic mail-dead --config errors.deadletterqueue.group.enable=true
                flotilla configs $admin --alter --entity-type groups --entity-name mailers \
                --add-config errors.deadletterqueue.topic.name=mail-dead
                flotilla share-groups $admin --reset-offsets --group mailers --topic mail --to-earliest --execute""");
        rejectMail();
        expect(
                operator.shell("flotilla console-consumer $admin --topic mail-dead --from-beginning --max-messages 1"),
                Deployment.VALUE);
    }

    private void rejectMail() {
        Map<String, String> config = deployment.cluster().clientConfig();
        config.put("group.id", "mailers");
        try (QueueConsumer worker = new QueueConsumer(config)) {
            worker.subscribe(List.of("mail"));
            worker.acknowledge(worker.poll(Duration.ofMinutes(1)).get(0), AcknowledgeType.REJECT);
            worker.commitSync();
        }
    }

    private void fullStore() throws IOException, InterruptedException {
        try (Kv kv = new Kv(deployment.cluster().clientConfig())) {
            int keys = fill(kv);
            operator.open("monitoring.md#full-key-value-store").runAll();
            kv.delete("/fill/0");
            kv.put("/fill/0", new byte[VALUE_BYTES]);
            operator.rollingRestart(node -> deployment.configure(node, Map.of("kv.max.bytes", "18000000")));
            kv.put("/fill/" + keys, new byte[VALUE_BYTES]);
            for (int i = 0; i <= keys; i++) {
                kv.delete("/fill/" + i);
            }
        }
    }

    /** Returns the number of keys that fitted. */
    private static int fill(Kv kv) {
        for (int keys = 0; ; keys++) {
            try {
                kv.put("/fill/" + keys, new byte[VALUE_BYTES]);
            } catch (FlotillaException e) {
                expect(e.toString(), "STORE_FULL");
                return keys;
            }
        }
    }

    private void awaitMetric(String hosts, String pattern) throws IOException, InterruptedException {
        operator.shell("until curl " + hosts + ":9095/metrics | grep '^flotilla_" + pattern + "'; do sleep 1; done");
    }
}
