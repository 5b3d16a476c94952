package io.flotilla.cli.topic;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.BrokerLogDirs;
import io.flotilla.client.PartitionExplanation;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Explains the controller's decisions. */
@Command(name = "explain", description = "Explain the controller's decisions.", mixinStandardHelpOptions = true)
public final class ExplainCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Command(
            name = "partition",
            description = "Explain why a partition has its leader, and why and since when replicas are out of sync.",
            mixinStandardHelpOptions = true)
    int partition(
            @Mixin ClusterOptions cluster,
            @Mixin OutputOptions output,
            @Parameters(paramLabel = "TOPIC-PARTITION", description = "for example orders-0") String which)
            throws Exception {
        TopicPartition partition = parse(which);
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            PartitionExplanation explanation = withDamage(admin, admin.explainPartition(partition));
            PrintWriter out = spec.commandLine().getOut();
            output.print(
                    out,
                    () -> {
                        explanation.findings().forEach(out::println);
                        out.println();
                        return table(explanation);
                    },
                    () -> json(explanation));
        }
        return 0;
    }

    /** Adds the details of corrupt replicas from their brokers. The controller knows only that they are corrupt. */
    private static PartitionExplanation withDamage(Admin admin, PartitionExplanation explained) {
        TopicPartition partition = explained.partition();
        List<Integer> suspects = explained.state().replicas().stream()
                .filter(broker -> !explained.state().isr().contains(broker))
                .toList();
        if (suspects.isEmpty()) { // an empty list would query every broker
            return explained;
        }
        List<String> findings = new ArrayList<>(explained.findings());
        for (BrokerLogDirs broker : admin.describeLogDirs(suspects, List.of(partition.topic()))) {
            broker.dirs().stream()
                    .flatMap(dir -> dir.replicas().stream())
                    .filter(log -> log.partition() == partition.partition()
                            && !log.damage().isEmpty())
                    .forEach(log ->
                            findings.add("The log on broker " + broker.brokerId() + " is " + log.damage() + "."));
        }
        return new PartitionExplanation(
                partition, explained.state(), findings, explained.decisions(), explained.complete());
    }

    private static TopicPartition parse(String text) throws CommandFailure {
        int dash = text.lastIndexOf('-');
        try {
            if (dash > 0) {
                return new TopicPartition(text.substring(0, dash), Integer.parseInt(text.substring(dash + 1)));
            }
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new CommandFailure(text + " is not a valid TOPIC-PARTITION, such as orders-0");
    }

    private static Table table(PartitionExplanation explanation) {
        Table table = new Table("Revision", "Time", "Leader", "Epoch", "Replicas", "Isr", "Elr", "Because");
        for (PartitionExplanation.Decision decision : explanation.decisions()) {
            PartitionDescription state = decision.state();
            table.row(
                    decision.revision(),
                    decision.at().map(Instant::toString).orElse("-"),
                    state.leader() < 0 ? "none" : state.leader(),
                    state.leaderEpoch(),
                    state.replicas(),
                    state.isr(),
                    state.elr(),
                    decision.cause().isEmpty() ? "(earlier history is not retained)" : decision.cause());
        }
        return table;
    }

    private static Map<String, Object> json(PartitionExplanation explanation) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("topic", explanation.partition().topic());
        json.put("partition", explanation.partition().partition());
        json.put("findings", explanation.findings());
        json.put("complete", explanation.complete());
        json.put(
                "decisions",
                explanation.decisions().stream().map(ExplainCommand::json).toList());
        return json;
    }

    private static Map<String, Object> json(PartitionExplanation.Decision decision) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("revision", decision.revision());
        decision.at().ifPresent(at -> json.put("time", at.toString()));
        json.put("cause", decision.cause());
        json.put("leader", decision.state().leader());
        json.put("leaderEpoch", decision.state().leaderEpoch());
        json.put("replicas", decision.state().replicas());
        json.put("isr", decision.state().isr());
        json.put("elr", decision.state().elr());
        return json;
    }
}
