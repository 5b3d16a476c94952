package io.flotilla.chaos.runbook;

import static io.flotilla.chaos.runbook.Runbooks.ORDERS;
import static io.flotilla.chaos.runbook.Runbooks.expect;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.runbook.Operator.Steps;
import io.flotilla.chaos.runbook.Runbooks.Runbook;
import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The runbooks for a healthy cluster: monitoring, operations, scaling, racks, sizing and upgrading. */
record RoutineRunbooks(Deployment deployment, Operator operator) {
    List<Runbook> all() {
        return List.of(
                new Runbook("health checks and diagnosis", this::diagnose),
                new Runbook("lagging groups", this::groups),
                new Runbook("old transaction", this::oldTransaction),
                new Runbook("configs, retention, compaction and partitions", this::topics),
                new Runbook("feature upgrade", this::upgrade),
                new Runbook("add, transfer to and remove a voter", this::voters),
                new Runbook("add, reassign, drain and remove a broker", this::brokers),
                new Runbook("automatic balancing", this::automaticBalancing),
                new Runbook("rolling restart and racks", this::racks),
                new Runbook(
                        "sizing trial",
                        () -> operator.open("sizing.md")
                                .with("1000000", "50000")
                                .runAll()));
    }

    private void diagnose() throws IOException, InterruptedException {
        expect(operator.open("monitoring.md").runAll(), "flotilla_partition_count");
        expect(operator.open("operations.md").runAll(), ORDERS);
        operator.open("monitoring.md#finding-the-partition").runAll();
        expect(operator.open("monitoring.md#voter-down").run("describe"), "LiveVoters");
        operator.open("recovery.md").run("explain");
        expect(operator.open("recovery.md").run("log-dirs"), Deployment.LOG_DIR);
    }

    private void groups() throws IOException, InterruptedException {
        try (Consumer consumer = new Consumer(config(Map.of("group.id", "billing", "auto.offset.reset", "earliest")));
                QueueConsumer worker = new QueueConsumer(config(Map.of("group.id", "workers")))) {
            consumer.subscribe(List.of(ORDERS));
            consumer.poll(Duration.ofMinutes(1));
            worker.subscribe(List.of(ORDERS));
            worker.poll(Duration.ofMinutes(1));
            expect(
                    operator.open("monitoring.md#consumer-lag")
                            .with("NAME", "billing")
                            .run("--describe"),
                    ORDERS);
            expect(
                    operator.open("monitoring.md#old-queue-record")
                            .with("NAME", "workers")
                            .run("--describe"),
                    ORDERS);
        }
    }

    private void oldTransaction() throws IOException, InterruptedException {
        try (Producer producer =
                new Producer(config(Map.of("transactional.id", "stuck", "transaction.timeout.ms", "900000")))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(ProducerRecord.of(ORDERS, "key", "value")).join();
            Steps steps = operator.open("monitoring.md#old-transaction").with(" ID", " stuck");
            expect(steps.runAll(), "Ongoing");
            steps.with("abort", "abort --transactional-id stuck").run("abort");
            deployment.await(
                    "the transaction has ended",
                    () -> deployment.admin(admin -> admin.transactions().listTransactions(0).transactions().stream()
                            .noneMatch(open -> open.transactionalId().equals("stuck"))));
        }
    }

    private void topics() throws IOException, InterruptedException {
        deployment.createTopic(new NewTopic("profiles", 1, 3));
        operator.open("operations.md#changing-configs")
                .with(
                        "--entity-name 1",
                        "--entity-name " + deployment.nodes().get(0).id())
                .runAll();
        expect(operator.open("operations.md#group-configs").runAll(), "share.delivery.count.limit 10");
        operator.open("operations.md#retention").runAll();
        expect(operator.open("operations.md#deleting-records").runAll(), "100");
        operator.open("operations.md#log-compaction").runAll();
        operator.open("operations.md#adding-partitions").runAll();
        deployment.await(
                "the topics have changed",
                () -> deployment.describe(ORDERS).partitions().size() == 12
                        && deployment.describe(ORDERS).configs().containsKey("segment.ms")
                        && deployment.describe("profiles").configs().containsValue("compact"));
    }

    private void upgrade() throws IOException, InterruptedException {
        operator.open("upgrading.md").runAll();
        operator.open("upgrading.md#feature-levels").runAll();
    }

    private void voters() throws IOException, InterruptedException {
        String controllers = deployment.controllers();
        ContainerNode node = deployment.addHost();
        deployment.configure(
                node,
                operator.open("operations.md#add-a-voter")
                        .about(node)
                        .with("CLUSTER-ID", Deployment.CLUSTER_ID)
                        .properties());
        deployment.configure(node, Map.of(Deployment.CONTROLLERS, controllers, "log.dirs", ""));
        // Clients and health checks must not take it for a broker.
        deployment.cluster().retire(node);
        operator.addVoter(node);
        operator.open("operations.md#the-metadata-quorum").about(node).runAll();
        deployment.await(
                "the new voter leads",
                () -> deployment.admin(Admin::describeQuorum).leaderId() == node.id());
        operator.open("operations.md#remove-a-voter").about(node).runAll();
        deployment.retire(node);
    }

    private void brokers() throws IOException, InterruptedException {
        ContainerNode node = deployment.addBroker();
        operator.open("scaling.md#add-brokers").runAll();
        awaitReplicas(node, true);
        Steps drain = operator.open("scaling.md#cordon-and-drain").about(node);
        drain.runAll();
        awaitReplicas(node, false);
        drain.with("--cordon", "--uncordon").run("--cordon");
        Steps reassign = operator.open("operations.md#reassigning-partitions")
                .with("1,2,3,4", deployment.join(broker -> Integer.toString(broker.id())));
        reassign.run("--generate");
        reassign.run("--execute");
        awaitReplicas(node, true);
        reassign.run("--verify");
        reassign.run("--list");
        operator.decommission(node);
        awaitReplicas(node, false);
    }

    private void automaticBalancing() throws IOException, InterruptedException {
        Steps steps = operator.open("scaling.md#automatic-balancing");
        steps.runAll();
        ContainerNode node = deployment.addBroker();
        awaitReplicas(node, true);
        steps.with("=true", "=false").runAll();
        // The Java form of "From a program".
        try (Admin admin = new Admin(config(Map.of()))) {
            admin.rebalance(List.of(node.id()));
            awaitReplicas(node, false);
            admin.unregisterBroker(node.id());
        }
        deployment.retire(node);
    }

    private void awaitReplicas(ContainerNode node, boolean any) throws InterruptedException {
        deployment.await(
                "the moves have ended, with " + (any ? "some" : "no") + " replicas on node " + node.id(),
                () -> deployment.admin(admin -> hasReplicas(admin, node) == any
                        && admin.listPartitionReassignments().isEmpty()));
    }

    private static boolean hasReplicas(Admin admin, ContainerNode node) {
        return admin.describeTopics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> partition.replicas().contains(node.id()));
    }

    private void racks() throws IOException, InterruptedException {
        Iterator<String> racks = List.of("zone-a", "zone-b", "zone-c").iterator();
        operator.rollingRestart(node -> deployment.configure(node, Map.of("broker.rack", racks.next())));
        readFromZoneA("from-follower", deployment.nodes().get(0));
        // The space is an empty value in the file.
        operator.rollingRestart(node -> deployment.configure(node, Map.of("replica.selector.class", " ")));
        readFromZoneA("from-leader", deployment.nodes().get(1));
    }

    /** Reads a new topic that is led in zone-b, and requires that the given node serves it. */
    private void readFromZoneA(String topic, ContainerNode server) throws IOException, InterruptedException {
        List<Integer> replicas =
                Stream.of(1, 0, 2).map(i -> deployment.nodes().get(i).id()).toList();
        deployment.createTopic(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, replicas)));
        deployment.write(topic, 1);
        Steps steps = operator.open("racks.md")
                .with(ORDERS, topic)
                .with("--topic", "--from-beginning --max-messages 1 --topic")
                .with("-C", "-C -c 1");
        String bytesOut = "curl " + server.address() + ":9095/metrics | grep ^flotilla_bytes_out_total";
        for (String client : List.of("console-consumer", "kcat")) {
            String before = operator.shell(bytesOut);
            expect(steps.run(client), Deployment.VALUE);
            if (operator.shell(bytesOut).equals(before)) {
                throw new IllegalStateException(client + " did not read " + topic + " from node " + server.id());
            }
        }
    }

    private Map<String, String> config(Map<String, String> more) {
        Map<String, String> config = deployment.cluster().clientConfig();
        config.putAll(more);
        return config;
    }
}
