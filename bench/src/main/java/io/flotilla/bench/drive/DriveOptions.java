package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClients;
import picocli.CommandLine.Option;

/** The options common to all load generators. */
final class DriveOptions {
    @Option(names = "--system", required = true, description = "flotilla or kafka")
    LoadClients system = LoadClients.FLOTILLA;

    @Option(names = "--bootstrap-server", required = true)
    String bootstrap = "";

    @Option(names = "--topic", required = true)
    String topic = "";

    @Option(names = "--partitions", defaultValue = "1")
    int partitions;

    @Option(names = "--stub", description = "produce or consume through StreamService on the first broker")
    boolean stub;

    @Option(names = "--synced", description = "create Flotilla topics with durability=synced")
    boolean synced;

    LoadAdmin admin() {
        return system.client().admin(bootstrap);
    }

    String firstBroker() {
        return bootstrap.split(",", 2)[0];
    }
}
