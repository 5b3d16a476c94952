package io.flotilla.chaos.report;

import static io.flotilla.chaos.history.OpType.INFO;
import static io.flotilla.chaos.history.OpType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class HtmlReportTest {
    @TempDir
    private Path folder;

    private final List<Op> ops = new ArrayList<>();

    private void add(OpType type, Act act, Mop mop) {
        ops.add(new Op(ops.size(), 1, type, act, List.of(mop), ops.size() * 1_000_000_000L));
    }

    private String render(String title) throws IOException {
        Path file = folder.resolve("report.html");
        HtmlReport.write(file, title, ops, HistoryChecker.check(ops, Set.of()));
        return Files.readString(file);
    }

    private void addRound(String text, int value) {
        Mop fault = new Mop.Fault(text, List.of(1), text, true);
        add(OK, Act.FAULT, fault);
        add(OpType.INVOKE, Act.SEND, Mop.Send.unknown(text, value));
        add(OK, Act.SEND, Mop.Send.acked(text, value, 0));
        add(INFO, Act.LEADER, new Mop.Leader(text, value % 3, value));
        add(INFO, Act.ERROR, new Mop.Failure(text.repeat(500)));
        add(OK, Act.FAULT_END, fault);
    }

    @Test
    void textFromTheHistoryIsEscaped() throws IOException {
        String text = "'><script>%s&";
        addRound(text, 0);
        addRound(text, 1);
        assertThat(render(text)).contains("&#39;&gt;&lt;script&gt;%s&amp;").doesNotContain("<script", "src=", "://");
    }

    @Test
    void aLongHistoryGivesASmallReport() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            addRound("t-" + i % 20, i);
        }
        assertThat(render("long")).hasSizeLessThan(1 << 20).contains("1,900 more faults", "4 more partitions");
    }

    @Test
    void reportShowsErrorsStallsAndTheAnomaliesSearchedFor() throws IOException {
        add(INFO, Act.CLIENT, new Mop.Client(Workload.HASTY));
        add(INFO, Act.ERROR, new Mop.Failure("timed out after 400 ms"));
        add(INFO, Act.ERROR, new Mop.Failure("timed out after 401 ms"));
        add(OK, Act.FAULT, new Mop.Fault("pause", List.of(1), "", true));
        add(OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-0", 7));
        add(OK, Act.SEND, Mop.Send.acked("t-0", 7, 0));
        ops.add(new Op(ops.size(), 2, INFO, Act.CLIENT, List.of(new Mop.Client(Workload.GROUP)), 5_000_000_000L));
        ops.add(new Op(ops.size(), 2, OK, Act.POLL, List.of(new Mop.Read("t-0", 0, 7)), 20_000_000_000L));

        assertThat(render("stalled"))
                .contains("2: 2 of hasty", "timed out after 400 ms", "MISSED")
                .contains("<td>group wait\n<td class='n slow'>15.0 s")
                .containsPattern("<td>duplicate<td>.*>0\n")
                .containsPattern("<td>lost-job<td>.*>not searched\n");
    }

    @Test
    void anEmptyHistoryIsVacuous() throws IOException {
        assertThat(render("empty")).contains("FAILS", "no final read").doesNotContain("NaN");
    }

    @Test
    void checkCommandWritesAReportForAHistoryInTheReleasedFormat() throws IOException {
        Path history = Files.writeString(folder.resolve("history.jsonl"), """
                {"idx":0,"process":-1,"type":"info","f":"expect","mops":[["expectation",3,1,0,0]],"tNanos":0}
                {"idx":1,"process":1,"type":"invoke","f":"send","mops":[["send","t-0",7]],"tNanos":1}
                {"idx":2,"process":1,"type":"ok","f":"send","mops":[["send","t-0",7,3]],"tNanos":2}
                {"idx":3,"process":-1,"type":"ok","f":"kill","mops":[["node",2]],"tNanos":3}
                {"idx":4,"process":2,"type":"ok","f":"poll","mops":[["read","t-0",4,7]],"tNanos":4}
                """);
        Path report = folder.resolve("report.html");
        PrintWriter quiet = new PrintWriter(new StringWriter());
        CommandLine check = new CommandLine(new CheckCommand()).setOut(quiet).setErr(quiet);
        assertThat(check.execute(history.toString(), "--report", history.toString()))
                .isEqualTo(2);
        assertThat(check.execute(history.toString(), "--report", report.toString()))
                .isEqualTo(1);
        assertThat(Files.readString(report))
                .contains("duplicate (1)", "t-0 value 7 at 3", "t-0 value 7 at 4", "kill of node 2")
                .contains("Build<dd>unknown", "acks unknown, replication factor 3", "errors</a><dd>unknown");
    }
}
