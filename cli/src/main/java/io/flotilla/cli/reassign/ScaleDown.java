package io.flotilla.cli.reassign;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.TrashLoss;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.QuorumDescription;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Removes the brokers above an id in two steps, between which their supervisor stops them. A broker that was
 * unregistered while it ran would be restarted, and join again. Each step can be repeated, and returns an exit code.
 */
record ScaleDown(Admin admin, PrintWriter out, PrintWriter err, int lastId) {
    private static final long POLL_MS = 500;

    int drain() throws CommandFailure, InterruptedException {
        List<Integer> ids = leavingIds();
        for (QuorumDescription.Node voter : admin.describeQuorum().voters()) {
            if (ids.contains(voter.id())) {
                throw new CommandFailure("broker " + voter.id() + " is a voter of the metadata quorum; keep it, or"
                        + " remove it with --decommission");
            }
        }
        if (replicas() > 0 || !leaving().allMatch(BrokerDescription::cordoned)) {
            var before = new ClusterAssignments(admin);
            for (int id : ids) {
                before.requireLeaders(before.drain(id));
            }
            admin.rebalance(ids);
            awaitNone("replicas to move off the brokers " + ids, this::replicas);
        }
        TrashLoss.warnOfRemoval(admin, ids, err);
        say("no broker above " + lastId + " has replicas");
        return 0;
    }

    int remove() throws CommandFailure, InterruptedException {
        drain();
        awaitNone(
                "brokers to stop",
                () -> leaving().filter(broker -> !broker.fenced()).count());
        for (int id : leavingIds()) {
            admin.unregisterBroker(id);
            say("broker " + id + " is unregistered");
        }
        return 0;
    }

    private Stream<BrokerDescription> leaving() {
        return admin.describeCluster().brokers().stream().filter(broker -> broker.id() > lastId);
    }

    private List<Integer> leavingIds() {
        return leaving().map(BrokerDescription::id).toList();
    }

    private long replicas() {
        return admin.describeTopics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.replicas().stream())
                .filter(id -> id > lastId)
                .count();
    }

    private void awaitNone(String what, LongSupplier count) throws InterruptedException {
        long printed = 0;
        for (long left = count.getAsLong(); left > 0; left = count.getAsLong()) {
            if (left != printed) {
                say("waiting for " + left + " " + what);
                printed = left;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
    }

    private void say(String line) {
        out.println(line);
        out.flush();
    }
}
