package io.flotilla.chaos.runbook;

import static io.flotilla.chaos.runbook.Deployment.LOG_DIR;
import static io.flotilla.chaos.runbook.Deployment.METADATA_DIR;
import static io.flotilla.chaos.runbook.Runbooks.ORDERS;
import static io.flotilla.chaos.runbook.Runbooks.expect;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.runbook.Operator.Steps;
import io.flotilla.chaos.runbook.Runbooks.Runbook;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicResult;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;

/** The runbooks of recovery.md and offline-backup.md. Each first causes the failure that it repairs. */
record RecoveryRunbooks(Deployment deployment, Operator operator) {
    /** A topic with one partition and one replica. */
    private static final String SINGLE = "single";

    List<Runbook> all() {
        return List.of(
                new Runbook("stalled disk", this::stalledDisk),
                new Runbook("full disk", this::fullDisk),
                new Runbook("move between log directories, and replace a failed one", this::logDirectories),
                new Runbook("replace a host that lost its disk", this::lostDisk),
                new Runbook("back up the cluster, also from a snapshot", this::backUp),
                new Runbook("the only copy is corrupt", this::corruptOnlyCopy),
                new Runbook("restore one node", this::restoreNode),
                new Runbook("restore the cluster", this::restoreCluster),
                new Runbook("restore the metadata from a copy", this::restoreMetadata),
                new Runbook("a majority is lost for good", this::lostMajority));
    }

    private void stalledDisk() throws IOException, InterruptedException {
        ContainerNode node = deployment.cluster().node(leader(ORDERS));
        node.disk().freeze();
        try {
            deployment.await("the partition fails over", () -> leader(ORDERS) != node.id());
            expect(operator.open("recovery.md").run("explain"), "stall");
        } finally {
            node.disk().thaw();
        }
    }

    private void fullDisk() throws IOException, InterruptedException {
        deployment.createTopic(new NewTopic("unused", 1, 3));
        deployment.cluster().onAllNodes(node -> node.disk().fill(100 << 20));
        try {
            expect(operator.open("recovery.md").run("log-dirs"), LOG_DIR);
            expect(
                    operator.open("operations.md#deleting-records")
                            .with("100", "150")
                            .runAll(),
                    "150");
            operator.open("operations.md#retention")
                    .with("86400000", "43200000")
                    .runAll();
            operator.open("sizing.md").with("trial", "unused").run("--delete");
        } finally {
            deployment.cluster().onAllNodes(node -> node.disk().free());
        }
    }

    private void logDirectories() throws IOException, InterruptedException {
        ContainerNode node = deployment.nodes().get(1);
        restartWithLogDirs(node, LOG_DIR + ",/data/2");
        String plan = operator.open("operations.md#between-log-directories")
                .with("1, 2, 3", deployment.join(broker -> Integer.toString(broker.id())))
                .block("json");
        Files.writeString(deployment.home().resolve("plan.json"), plan);
        Steps reassign = operator.open("operations.md#reassigning-partitions");
        reassign.run("--execute");
        operator.shell(node, "while [ -e " + LOG_DIR + "/orders-0.* ]; do sleep 0.3; done");
        reassign.run("--verify");
        operator.shell(node, "ls -d /data/2/orders-0.*; chmod 0 /data/2");
        expect(operator.shell("while flotilla log-dirs --describe $admin; do sleep 1; done"), "/data/2");
        restartWithLogDirs(node, LOG_DIR + ",/data/3");
        // The following runbooks expect one directory.
        restartWithLogDirs(node, LOG_DIR);
    }

    private void restartWithLogDirs(ContainerNode node, String directories) throws IOException, InterruptedException {
        node.stop();
        deployment.configure(node, Map.of("log.dirs", directories));
        deployment.start(node);
        operator.awaitReady(node);
        deployment.awaitHealthy();
    }

    private void lostDisk() throws IOException, InterruptedException {
        ContainerNode node = deployment.nodes().get(2);
        node.kill();
        operator.shell(node, "rm -r " + LOG_DIR);
        operator.open("recovery.md#replace-a-voter-that-lost-its-disk")
                .about(node)
                .run("remove-controller");
        operator.addVoter(node);
        operator.awaitReady(node);
    }

    private void backUp() throws IOException, InterruptedException {
        deployment.createTopic(new NewTopic(SINGLE, 1, 1));
        deployment.write(SINGLE, 100);
        deployment.stopAll();
        Steps steps = operator.open("offline-backup.md#back-up-the-cluster");
        for (ContainerNode node : deployment.nodes()) {
            steps.about(node).runOnHost("create");
        }
        operator.open("recovery.md").runOnHost("dump-log");
        operator.shell(
                deployment.nodes().get(0),
                "mkdir /data/snapshot; cp -a " + LOG_DIR + " /data/snapshot; chmod -R a-w /data/snapshot");
        deployment.startAll();
        steps.runOnHost("verify");
        operator.open("offline-backup.md#file-system-snapshots")
                .with("/mnt", "/data")
                .with("monday", "snapshot")
                .runOnHost("create");
    }

    private void corruptOnlyCopy() throws IOException, InterruptedException {
        ContainerNode node = deployment.cluster().node(leader(SINGLE));
        String enterLog = "cd " + LOG_DIR + "/single-0.*; ";
        operator.shell(node, enterLog + "printf corrupt | dd of=$(ls *.log) bs=1 seek=200 conv=notrunc");
        deployment.await("scrubbing finds the corruption", () -> leader(SINGLE) < 0);
        node.stop();
        operator.shell(node, enterLog + "cp /backup/monday/node-" + node.id() + "/log-1/single-0.*/*.log .; rm damage");
        deployment.start(node);
        electAndReadSingle(node);
    }

    private void restoreNode() throws IOException, InterruptedException {
        ContainerNode node = deployment.cluster().node(leader(SINGLE));
        Steps steps = operator.open("offline-backup.md#restore-one-node").about(node);
        steps.runOnHost("verify");
        node.stop();
        operator.shell(node, "rm -r " + LOG_DIR);
        steps.run("remove-controller");
        steps.runOnHost("--rejoin");
        deployment.start(node);
        steps.run("add-controller");
        electAndReadSingle(node);
    }

    private void electAndReadSingle(ContainerNode node) throws IOException, InterruptedException {
        operator.awaitReady(node);
        operator.open("recovery.md#unclean-leader-election")
                .with("orders --partition 3", "single --partition 0")
                .runAll();
        readSingle();
    }

    private void readSingle() throws IOException, InterruptedException {
        operator.shell("flotilla console-consumer $admin --topic single --from-beginning --max-messages 100");
    }

    private void restoreCluster() throws IOException, InterruptedException {
        deployment.stopAll();

        for (ContainerNode node : deployment.nodes()) {
            operator.shell(node, "rm -r " + LOG_DIR);
            operator.open("offline-backup.md#restore-the-cluster").about(node).runOnHost("restore");
        }
        deployment.startAll();
        readSingle();
    }

    private void restoreMetadata() throws IOException, InterruptedException {
        deployment.stopAll();
        Steps steps = operator.open("recovery.md#restore-the-metadata-from-a-copy");
        steps.runOnHost("mv ");
        steps.runOnHost("cp ");
        steps.runOnHost("recover");
        // Once more, because the cluster has been restored since the copy was made.
        steps.runOnHost("recover");
        rebuildQuorum();
        readSingle();
        // A node with the only replica of a partition is never safe to stop.
        deployment.admin(admin -> admin.deleteTopics(List.of(SINGLE))).forEach(TopicResult::orThrow);
    }

    private void lostMajority() throws IOException, InterruptedException {
        deployment.nodes().get(1).kill();
        deployment.nodes().get(2).kill();
        deployment.nodes().get(0).stop();
        Steps steps = operator.open("recovery.md#when-a-majority-is-lost-for-good");
        expect(steps.with("DIR", METADATA_DIR).runOnHost("recover"), "LastTerm");
        steps.with("DIR", METADATA_DIR + " --accept-data-loss").runOnHost("recover");
        rebuildQuorum();
    }

    /** Starts the first node, which has been recovered, and adds the others with empty metadata directories. */
    private void rebuildQuorum() throws IOException, InterruptedException {
        deployment.start(deployment.nodes().get(0));
        for (ContainerNode node : deployment.nodes().subList(1, 3)) {
            operator.shell(node, "rm -r " + METADATA_DIR);
            operator.addVoter(node);
            operator.awaitReady(node);
        }
    }

    private int leader(String topic) {
        return deployment.describe(topic).partitions().get(0).leader();
    }
}
