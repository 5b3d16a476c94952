package io.flotilla.bench.drive;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Option;

/**
 * The options and requests of a queue's load generator. "fill N" adds at least N records to the backlog. "drain N"
 * accepts records until at most N are left, and prints how many it accepted, in how many seconds, and with how many
 * consumers.
 */
final class QueueRequests {
    /** One system's queue. */
    interface Target {
        void fill(int records);

        Drained drain(int leftMax) throws InterruptedException;
    }

    /** @param consumers those that received records */
    record Drained(long records, double seconds, int consumers) {}

    @Option(names = "--consumers", required = true)
    int consumers;

    @Option(names = "--prefetch", required = true)
    int prefetch;

    @Option(names = "--record-bytes", required = true)
    int recordBytes;

    /** Serves the requests on standard input until it ends. */
    static void serve(Target target) throws IOException, InterruptedException {
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String request = requests.readLine(); request != null; request = requests.readLine()) {
            String[] words = request.split(" ", 2);
            switch (words[0]) {
                case "fill" -> {
                    target.fill(Integer.parseInt(words[1]));
                    System.out.println("filled");
                }
                case "drain" -> {
                    Drained drained = target.drain(Integer.parseInt(words[1]));
                    System.out.println(
                            "drained " + drained.records() + " " + drained.seconds() + " " + drained.consumers());
                }
                default -> throw new IllegalArgumentException("unknown request: " + request);
            }
        }
    }
}
