import io.flotilla.client.*;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;

/** Prints and accepts the jobs of a work queue. Arguments: BROKER TOPIC GROUP */
class Worker {
    public static void main(String[] args) {
        try (var consumer = new QueueConsumer(Map.of("bootstrap.servers", args[0], "group.id", args[2]))) {
            consumer.subscribe(List.of(args[1]));
            while (true) {
                for (QueueRecord job : consumer.poll(Duration.ofSeconds(1))) {
                    String value = job.value() == null ? "" : new String(job.value(), StandardCharsets.UTF_8);
                    System.out.println(value + " attempt " + job.deliveryCount());
                    consumer.acknowledge(job);
                }
            }
        }
    }
}
