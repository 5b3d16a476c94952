package io.flotilla.chaos.runbook;

import static io.flotilla.chaos.runbook.Deployment.LOG_DIR;
import static io.flotilla.chaos.runbook.Deployment.METADATA_DIR;
import static io.flotilla.chaos.runbook.Runbooks.expect;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.runbook.Runbooks.Runbook;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicResult;
import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The runbooks of recovery.md for corrupt files, while other nodes have the data. */
record CorruptionRunbooks(Deployment deployment, Operator operator) {
    private static final Pattern PROPERTY = Pattern.compile("(?:version|[a-z]+\\.id)=[\\w-]+");

    List<Runbook> all() {
        return List.of(
                new Runbook("replicas differ without a majority", this::differentReplicas),
                new Runbook("corrupt log and directory files", this::directoryFiles),
                new Runbook("corrupt metadata files", this::metadataFiles));
    }

    private void differentReplicas() throws IOException, InterruptedException {
        deployment.createTopic(new NewTopic("pair", 1, 2));
        deployment.createTopic(new NewTopic("donor", 1, 3));
        deployment.write("pair", 1);
        deployment.write("donor", 1);
        ContainerNode node = deployment
                .cluster()
                .node(deployment.describe("pair").partitions().get(0).replicas().get(1));
        restart(node, "cp donor-0.*/*.log pair-0.*/");
        String verify = "flotilla topics $admin --verify-replicas --topic pair";
        expect(operator.shell("! " + verify), "DIFFER");
        restart(node, "mv pair-0.* /data");
        operator.shell(verify);
        deployment.admin(admin -> admin.deleteTopics(List.of("pair", "donor"))).forEach(TopicResult::orThrow);
    }

    private void directoryFiles() throws IOException, InterruptedException {
        ContainerNode node = deployment.nodes().get(1);
        String output = failedStart(node, "echo corrupt >meta.properties");
        String lines = PROPERTY.matcher(output.substring(output.lastIndexOf("meta.properties")))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining("\n"));
        restart(
                node,
                "echo '" + lines + "' >meta.properties; "
                        + corrupt("catalogue offsets synced incarnations orders-0.*/*.log"));
        operator.shell("until flotilla topics $admin --verify-replicas --topic orders; do sleep 1; done");
        operator.shell(node, "rm -r " + LOG_DIR + "/orders-0.*.damaged-1");
    }

    private void metadataFiles() throws IOException, InterruptedException {
        ContainerNode node = deployment.nodes().get(2);
        expect(failedStart(node, "echo corrupt >$(find __metadata/raft -name raft-meta)"), "raft-meta");
        operator.open("recovery.md#replace-a-voter-that-lost-its-disk")
                .about(node)
                .run("remove-controller");
        operator.shell(node, "rm -r " + METADATA_DIR);
        operator.addVoter(node);
        operator.awaitReady(node);
    }

    private static String corrupt(String files) {
        return "for file in " + files + "; do printf corrupt | dd of=$file bs=1 seek=8 conv=notrunc; done";
    }

    /** Returns what the node logged before it exited. */
    private String failedStart(ContainerNode node, String command) throws IOException, InterruptedException {
        stopAndRun(node, command);
        int logged = node.log().length();
        node.start();
        deployment.await("node " + node.id() + " exits", () -> !node.isRunning());
        return node.log().substring(logged);
    }

    private void restart(ContainerNode node, String command) throws IOException, InterruptedException {
        stopAndRun(node, command);
        deployment.start(node);
        operator.awaitReady(node);
        deployment.awaitHealthy();
    }

    private void stopAndRun(ContainerNode node, String command) throws IOException, InterruptedException {
        if (node.isRunning()) {
            node.stop();
        }
        operator.shell(node, "cd " + LOG_DIR + "; " + command);
    }
}
