package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadProducer;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Creates a topic as soon as the cluster can, and writes one record to it. */
@Command(name = "first-ack", description = "Create a topic, produce one record, and print acknowledged.")
final class FirstAckCommand implements Callable<Integer> {
    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--replication-factor", required = true)
    private int replicationFactor;

    @Override
    public Integer call() {
        LoadClient client = options.system.client();
        try (LoadAdmin admin = options.admin()) {
            if (options.partitions > 1 && replicationFactor > 1) {
                // Otherwise the first broker may lead them all, until leaders move in the middle of a round.
                Creation.awaitBrokers(admin, replicationFactor);
            }
            Creation.create(
                    admin, new LoadAdmin.Topic(options.topic, options.partitions, replicationFactor, options.synced));
        }
        Failures failures = new Failures();
        try (LoadProducer producer = client.producer(options.bootstrap, options.topic, LoadClient.NO_LINGER)) {
            producer.send(0, new byte[] {1}, failures::ended);
            producer.flush();
            failures.throwFirst();
            System.out.println("acknowledged");
        }
        return 0;
    }
}
