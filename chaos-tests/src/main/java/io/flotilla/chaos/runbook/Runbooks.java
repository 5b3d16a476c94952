package io.flotilla.chaos.runbook;

import io.flotilla.client.NewTopic;
import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** Follows the runbooks of docs/operate one after another, on a cluster of three nodes. Not thread-safe. */
public final class Runbooks {
    /** The topic of the manual's examples. */
    static final String ORDERS = "orders";

    private final Deployment deployment;
    private final Operator operator;

    /** Follows a runbook, throws unless it had its effect, and leaves three nodes that are brokers and voters. */
    interface Procedure {
        void follow() throws IOException, InterruptedException;
    }

    record Runbook(String name, Procedure procedure) {}

    public Runbooks(Deployment deployment, Operator operator) {
        this.deployment = deployment;
        this.operator = operator;
    }

    /**
     * Returns the failures, and prints the manual's commands that have not run.
     *
     * @param dataCheck runs after each runbook
     * @throws IllegalStateException if a runbook leaves the cluster unhealthy
     */
    public List<String> run(Runnable dataCheck, Clock clock, PrintWriter out) throws InterruptedException {
        deployment.createTopic(new NewTopic(ORDERS, 6, 3));
        deployment.write(ORDERS, 200);
        List<Runbook> runbooks = new ArrayList<>(new RoutineRunbooks(deployment, operator).all());
        runbooks.addAll(new AlertRunbooks(deployment, operator).all());
        runbooks.addAll(new CorruptionRunbooks(deployment, operator).all());
        runbooks.addAll(new RecoveryRunbooks(deployment, operator).all());
        runbooks.addAll(new SecurityRunbooks(deployment, operator).all());
        List<String> failures = new ArrayList<>();
        for (Runbook runbook : runbooks) {
            long beganNanos = clock.nanos();
            try {
                runbook.procedure().follow();
                deployment.awaitHealthy();
                deployment.write(ORDERS, 1);
                dataCheck.run();
                out.printf("runbook     %s: %.0f s%n", runbook.name(), (clock.nanos() - beganNanos) / 1e9);
            } catch (IOException | RuntimeException e) {
                out.printf("runbook     %s FAILED: %s%n", runbook.name(), e);
                failures.add(runbook.name());
                deployment.startAll();
            }
        }
        operator.manual().notExecuted().forEach(command -> out.printf("not run     %s%n", command));
        return failures;
    }

    /** Requires the text in the output, whose columns count as separated by one space. */
    static void expect(String output, String text) {
        if (!output.replaceAll(" +", " ").contains(text)) {
            throw new IllegalStateException("expected '" + text + "' in: " + output);
        }
    }
}
