package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import java.util.List;
import java.util.stream.IntStream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Many topics of many partitions, as the options say. */
final class ManyTopics {
    @Mixin
    DriveOptions options = new DriveOptions();

    @Option(names = "--topics", required = true)
    private int topics;

    @Option(names = "--replication-factor", required = true)
    private int replicationFactor;

    List<String> names() {
        return IntStream.range(0, topics)
                .mapToObj(topic -> options.topic + "-" + topic)
                .toList();
    }

    /** Creates them together, and waits until all are served. */
    void create(LoadAdmin admin) {
        create(admin, names());
    }

    /** Creates other topics, with as many partitions. */
    void create(LoadAdmin admin, List<String> names) {
        List<LoadAdmin.Topic> all = names.stream()
                .map(name -> new LoadAdmin.Topic(name, options.partitions, replicationFactor, options.synced))
                .toList();
        try {
            admin.createTopics(all);
        } catch (RuntimeException late) { // some may be there, and some not yet
            all.forEach(topic -> Creation.create(admin, topic));
        }
        awaitServed(admin, names);
    }

    /** Waits until the leader of every partition tells its end. */
    void awaitServed(LoadAdmin admin) {
        awaitServed(admin, names());
    }

    private void awaitServed(LoadAdmin admin, List<String> names) {
        names.forEach(name -> Creation.awaitServed(admin, name, options.partitions));
    }
}
