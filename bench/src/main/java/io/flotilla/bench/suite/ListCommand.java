package io.flotilla.bench.suite;

import io.flotilla.bench.workload.Workloads;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Lists the workloads. */
@Command(name = "list", description = "List what can be measured.")
public final class ListCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        Workloads.ALL.forEach(workload -> spec.commandLine()
                .getOut()
                .printf("%-22s %s (%s)%n", workload.name(), workload.description(), workload.unit()));
        spec.commandLine()
                .getOut()
                .printf(
                        "%-22s %s (acks/s)%n",
                        "queues", "drain a backlog, against Kafka's share groups and RabbitMQ's quorum queues");
        return 0;
    }
}
