package io.flotilla.cli.carry;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** The result of a carry-file run. */
record CarryReport(
        String topic, TextLines text, AckTimeline acks, ReadBack readBack, ReadBack kafkaReadBack, Roles roles) {
    private static final double SHARE_AFTER_KILL_MIN = 0.2;
    private static final double MB = 1e6;

    /**
     * The epochs before and after the kill.
     *
     * @param ackedBeforeKill the number of acknowledgements when the node was killed
     * @param killed the node id, or -1 if none was killed
     */
    record Roles(
            KillTarget target,
            int ackedBeforeKill,
            int killed,
            int leaderEpochBefore,
            int leaderEpochAfter,
            long controllerEpochBefore,
            long controllerEpochAfter) {}

    /** Describes each failed check; empty if the run passed. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        if (acks.failed() > 0) {
            problems.add(acks.failed() + " records were rejected: " + acks.firstFailure());
        }
        readProblems(problems, readBack, "Flotilla's consumer");
        readProblems(problems, kafkaReadBack, "Kafka's consumer");
        if (roles.target() != KillTarget.NONE) {
            killProblems(problems);
        }
        return problems;
    }

    private void readProblems(List<String> problems, ReadBack read, String consumer) {
        if (read.lost() + read.repeated() + read.reordered() + read.foreign() > 0) {
            problems.add("the consumed records differ from the produced records, with " + consumer);
        }
        if (!read.sha256().equals(text.sha256())) {
            problems.add("the SHA-256 differs, with " + consumer);
        }
    }

    private void killProblems(List<String> problems) {
        if (roles.killed() < 0) {
            problems.add("no node was killed: too few records were acknowledged");
            return;
        }
        if (roles.target().leadsPartition() && roles.leaderEpochAfter() <= roles.leaderEpochBefore()) {
            problems.add("the partition's leader epoch did not increase: the killed node was not the leader");
        }
        if (roles.target().isController() && roles.controllerEpochAfter() <= roles.controllerEpochBefore()) {
            problems.add("the controller epoch did not increase: the killed node was not the active controller");
        }
        double after = 1 - (double) roles.ackedBeforeKill() / text.count();
        if (after < SHARE_AFTER_KILL_MIN) {
            problems.add("only %.0f %% was acknowledged after the kill, too little to verify failover"
                    .formatted(100 * after));
        }
    }

    void print(PrintWriter out, long startedAtMs) {
        out.printf("acked       %,d of %,d records; refused %,d%n", acks.acknowledged(), text.count(), acks.failed());
        out.printf(
                "lost        %,d%nrepeated    %,d%nreordered   %,d (within a key)%n",
                readBack.lost(), readBack.repeated(), readBack.reordered());
        out.printf("sent        SHA-256 %s%nread back   SHA-256 %s%n", text.sha256(), readBack.sha256());
        out.printf("            SHA-256 %s with Kafka's consumer%n", kafkaReadBack.sha256());
        out.printf("longest gap %,d ms between acknowledgements%n", acks.longestGapMs());
        out.printf(
                "throughput  %.1f MB/s, %,.0f records/s over %.1f s%n",
                text.bytes() / MB / acks.seconds(), text.count() / acks.seconds(), acks.seconds());
        if (startedAtMs > 0) {
            out.printf("first ack   %.1f s after the cluster was launched%n", (acks.firstWallMs() - startedAtMs) / 1e3);
        }
        out.printf(
                "epochs      partition leader %d -> %d, active controller %d -> %d%n",
                roles.leaderEpochBefore(),
                roles.leaderEpochAfter(),
                roles.controllerEpochBefore(),
                roles.controllerEpochAfter());
        problems().forEach(problem -> out.println("PROBLEM     " + problem));
        out.println(problems().isEmpty() ? "PASSED" : "FAILED");
    }
}
