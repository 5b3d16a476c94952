package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadProducer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Runs one request per line of standard input, and prints the request followed by its result. The admin client stays
 * connected, so that the times that the parent process measures exclude JVM startup.
 */
@Command(name = "admin", description = "Create and query topics, as requested on standard input.")
final class AdminCommand implements Callable<Integer> {
    private static final int FILL_RECORDS = 10;
    private static final int FILL_RECORD_BYTES = 100;

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--topics", description = "number of topics for create-many, named TOPIC-0, TOPIC-1, ...")
    private int topics;

    @Override
    public Integer call() throws IOException {
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (LoadAdmin admin = options.admin()) {
            for (String request = requests.readLine(); request != null; request = requests.readLine()) {
                System.out.println(request + " " + execute(admin, request));
            }
        }
        return 0;
    }

    private Object execute(LoadAdmin admin, String request) {
        List<String> many = IntStream.range(0, topics)
                .mapToObj(i -> options.topic + "-" + i)
                .toList();
        switch (request) {
            case "create-many" -> create(admin, many);
            case "fill-many" -> many.forEach(this::fill);
            case "await-many" -> awaitServed(admin, many);
            case "controller" -> {
                return Creation.retry(admin::controller);
            }
            case "leaders" -> {
                return leaders(admin).stream().map(String::valueOf).collect(Collectors.joining(" "));
            }
            default -> throw new IllegalArgumentException("unknown request: " + request);
        }
        return "done";
    }

    private List<Integer> leaders(LoadAdmin admin) {
        return Creation.retry(() -> {
            List<Integer> leaders = admin.leaders(options.topic);
            if (leaders.isEmpty()) {
                throw new IllegalStateException("the broker has no partitions of " + options.topic + " yet");
            }
            return leaders;
        });
    }

    private void create(LoadAdmin admin, List<String> names) {
        List<LoadAdmin.Topic> all = names.stream()
                .map(name -> new LoadAdmin.Topic(name, options.partitions, 1, options.synced))
                .toList();
        try {
            admin.createTopics(all);
        } catch (RuntimeException e) { // some of them may exist by now
            all.forEach(topic -> Creation.create(admin, topic));
        }
        awaitServed(admin, names);
    }

    private void awaitServed(LoadAdmin admin, List<String> names) {
        names.forEach(name -> Creation.awaitServed(admin, name, options.partitions));
    }

    private void fill(String topic) {
        Failures failures = new Failures();
        Payload payload = new Payload(FILL_RECORD_BYTES);
        try (LoadProducer producer = options.system.client().producer(options.bootstrap, topic, LoadClient.BULK)) {
            for (long record = 0; record < (long) FILL_RECORDS * options.partitions; record++) {
                producer.send((int) (record % options.partitions), payload.value(record), failures::ended);
            }
            producer.flush();
            failures.throwFirst();
        }
    }
}
