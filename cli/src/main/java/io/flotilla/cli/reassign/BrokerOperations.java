package io.flotilla.cli.reassign;

import com.google.common.collect.Lists;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.PartitionsFile;
import io.flotilla.cli.common.TrashLoss;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.OperationResult;
import io.flotilla.client.QuorumAdmin;
import io.flotilla.client.QuorumDescription;
import io.flotilla.client.QuorumStep;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.FeatureRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Cordons, drains, decommissions and rebalances brokers, and prints the progress. Each returns an exit code. */
final class BrokerOperations {
    /** A partition accepts no writes while its leadership is being transferred. */
    private static final int ELECTIONS_MAX = 50;

    private static final int ELECTION_POLLS_MAX = 100;
    private static final Duration QUORUM_TIMEOUT = Duration.ofMinutes(2);

    private final Admin admin;
    private final PrintWriter out;
    private final @Nullable Long throttle;
    private final boolean dryRun;

    BrokerOperations(Admin admin, PrintWriter out, @Nullable Long throttle, boolean dryRun) {
        this.admin = admin;
        this.out = out;
        this.throttle = throttle;
        this.dryRun = dryRun;
    }

    int cordon(int broker, boolean now) {
        String key = BrokerConfigKey.CORDONED_LOG_DIRS.key();
        ConfigChange change = now ? ConfigChange.set(key, BrokerConfigKey.ALL_DIRECTORIES) : ConfigChange.delete(key);
        admin.alterConfigs(Map.of(ConfigResource.broker(broker), List.of(change)))
                .forEach(OperationResult::orThrow);
        return say("broker " + broker
                + (now ? " is cordoned: it gets no new replicas" : " is uncordoned: it can get new replicas"));
    }

    int drain(int broker) throws IOException, CommandFailure {
        var before = new ClusterAssignments(admin);
        Map<TopicPartition, List<Integer>> plan = before.drain(broker); // if this throws, nothing has changed
        if (dryRun) {
            return summarize(before, plan);
        }
        cordon(broker, true);
        var cordoned = new ClusterAssignments(admin); // includes the topics that were created meanwhile
        plan = cordoned.drain(broker);
        if (plan.isEmpty()) {
            if (throttle != null) {
                new TemporaryThrottle(admin, throttle, this::say).restore();
            }
            return say("broker " + broker + " has no replicas");
        }
        Runnable restoreThrottle = applyThrottle(cordoned, plan);
        int status = run(cordoned, plan, Integer.MAX_VALUE);
        restoreThrottle.run();
        return throttle == null
                ? status
                : Math.max(status, new ReassignmentRun(admin, plan, cordoned.topicIds(), out).verify(true));
    }

    int decommission(int broker, PrintWriter err) throws IOException, CommandFailure {
        var before = new ClusterAssignments(admin);
        if (!before.isRegistered(broker)) {
            throw new CommandFailure("broker " + broker + " is not registered; --describe lists the brokers");
        }
        before.requireLeaders(before.drain(broker));
        List<Integer> voters = admin.describeQuorum().voters().stream()
                .map(QuorumDescription.Node::id)
                .toList();
        if (voters.equals(List.of(broker))) {
            throw new CommandFailure("node " + broker
                    + " is the only voter of the metadata quorum; add another with"
                    + " 'flotilla metadata-quorum add-controller' first");
        }
        TrashLoss.warnOfRemoval(admin, List.of(broker), err);
        int status = drain(broker);
        if (status != 0 || dryRun) {
            return status;
        }
        if (voters.contains(broker)) {
            QuorumStep removed = admin.quorum()
                    .removeController(broker, new QuorumAdmin.Patience(QUORUM_TIMEOUT, step -> say(step.detail())));
            say("node " + broker + " has left the metadata quorum; the voters are " + removed.voters());
        }
        int level = admin.describeFeatures().level();
        if (level < FeatureRange.BROKER_REMOVAL) {
            throw new CommandFailure("broker " + broker + " is drained, but unregistering it needs feature level "
                    + FeatureRange.BROKER_REMOVAL + ", and the cluster is at " + level
                    + ". Stop the broker, upgrade the"
                    + " other nodes, run 'flotilla features --upgrade', and repeat this command");
        }
        admin.unregisterBroker(broker);
        return say(
                "broker " + broker + " is unregistered, and exits if it is running; it joins again if it is restarted");
    }

    /** @param movesMax how many partitions move at a time */
    int rebalance(int movesMax) throws IOException, CommandFailure, InterruptedException {
        var cluster = new ClusterAssignments(admin);
        Map<TopicPartition, List<Integer>> plan = cluster.rebalance();
        if (dryRun) {
            return summarize(cluster, plan);
        }
        Runnable restoreThrottle = applyThrottle(cluster, plan);
        if (!cluster.ongoing().isEmpty()) {
            say("waiting for " + cluster.ongoing().size() + " reassignments that are in progress");
            new ReassignmentRun(admin, cluster.ongoing(), cluster.topicIds(), out).await();
            cluster = new ClusterAssignments(admin);
            plan = cluster.rebalance();
        }
        summarize(cluster, plan);
        int status = plan.isEmpty() ? 0 : run(cluster, plan, movesMax);
        restoreThrottle.run();
        return status != 0 ? status : restorePreferredLeaders();
    }

    int reassign(ClusterAssignments cluster, Map<TopicPartition, List<Integer>> plan, int movesMax) throws IOException {
        summarize(cluster, plan);
        if (dryRun) {
            return 0;
        }
        Runnable restoreThrottle = applyThrottle(cluster, plan);
        int status = plan.isEmpty() ? 0 : run(cluster, plan, movesMax);
        restoreThrottle.run();
        return status;
    }

    /** Also covers the moves of an interrupted run. Returns what restores the earlier rates. */
    private Runnable applyThrottle(ClusterAssignments cluster, Map<TopicPartition, List<Integer>> plan) {
        if (throttle == null) {
            return () -> {};
        }
        var temporary = new TemporaryThrottle(admin, throttle, this::say);
        temporary.apply(Set.copyOf(receivers(cluster, plan)));
        say("new replicas fetch at most " + throttle
                + " bytes/s on each broker; the throttle is removed once all have moved");
        return temporary::restore;
    }

    /** The broker of each replica that the plan adds. */
    private static List<Integer> receivers(ClusterAssignments cluster, Map<TopicPartition, List<Integer>> plan) {
        return plan.entrySet().stream()
                .flatMap(move -> move.getValue().stream()
                        .filter(id -> !cluster.assigned()
                                .getOrDefault(move.getKey(), List.of())
                                .contains(id)))
                .toList();
    }

    private int summarize(ClusterAssignments cluster, Map<TopicPartition, List<Integer>> plan) throws IOException {
        int copies = receivers(cluster, plan).size();
        if (dryRun && !plan.isEmpty()) {
            out.println(PartitionsFile.text(plan));
        }
        return say(
                plan.isEmpty()
                        ? "no partition needs to move"
                        : "the plan changes " + plan.size() + " partitions and copies " + copies + " replicas");
    }

    /** Reassignments that an earlier run has started are awaited, not submitted again. */
    private int run(ClusterAssignments cluster, Map<TopicPartition, List<Integer>> plan, int movesMax)
            throws IOException {
        Map<TopicPartition, List<Integer>> unstarted = new TreeMap<>(plan);
        unstarted.entrySet().removeAll(cluster.ongoing().entrySet());
        return new ReassignmentRun(admin, plan, cluster.topicIds(), out).runToCompletion(unstarted, movesMax);
    }

    private int restorePreferredLeaders() throws InterruptedException {
        List<TopicPartition> misled = ledByAnotherReplica();
        for (List<TopicPartition> batch : Lists.partition(misled, ELECTIONS_MAX)) {
            admin.electLeaders(ElectionKind.PREFERRED, batch);
            for (int poll = 0;
                    poll < ELECTION_POLLS_MAX
                            && !Collections.disjoint(
                                    batch, ledByAnotherReplica(ReassignmentRun.existingTopics(admin, batch)));
                    poll++) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
        int left = ledByAnotherReplica().size();
        say(
                left == 0
                        ? "the brokers are balanced; " + misled.size()
                                + " partitions have changed to their preferred leader"
                        : left
                                + " partitions could not change to their preferred leader; repeat"
                                + " this command, or see 'flotilla explain'");
        return left == 0 ? 0 : 1;
    }

    private List<TopicPartition> ledByAnotherReplica() {
        return ledByAnotherReplica(admin.describeTopics());
    }

    /** The partitions whose preferred leader is in sync, but does not lead. */
    private static List<TopicPartition> ledByAnotherReplica(Map<String, TopicDescription> topics) {
        return topics.values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.leader()
                                        != partition.replicas().get(0)
                                && partition.isr().contains(partition.replicas().get(0)))
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .toList();
    }

    private int say(String line) {
        out.println(line);
        out.flush();
        return 0;
    }
}
