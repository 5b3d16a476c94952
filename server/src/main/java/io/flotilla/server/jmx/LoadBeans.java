package io.flotilla.server.jmx;

import io.flotilla.broker.loop.BusyTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The beans for the load on a broker's threads, listeners and disks. Partition loops are its request handlers. */
public record LoadBeans(NetworkLoad network, List<String> listeners, List<BusyTime> partitionLoops) {
    private static final Path PROCESS_IO = Path.of("/proc/self/io");

    void register(BeanRegistry beans) {
        network.register(beans, listeners);
        beans.add(
                "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent",
                IdleBean.asMeter(partitionLoops));
        for (String direction : List.of("read", "write")) {
            if (diskBytes(direction) >= 0) {
                beans.add(
                        "kafka.server:type=KafkaServer,name=linux-disk-" + direction + "-bytes",
                        Bean.gauge(() -> diskBytes(direction)));
            }
        }
    }

    /** Returns -1 if the kernel does not report it, as Kafka does. */
    private static long diskBytes(String direction) {
        String label = direction + "_bytes: ";
        try {
            return Files.readAllLines(PROCESS_IO).stream()
                    .filter(line -> line.startsWith(label))
                    .mapToLong(line -> Long.parseLong(line.substring(label.length())))
                    .findFirst()
                    .orElse(-1);
        } catch (IOException e) {
            return -1;
        }
    }
}
