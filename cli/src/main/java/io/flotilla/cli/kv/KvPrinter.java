package io.flotilla.cli.kv;

import com.google.common.base.Utf8;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.JsonOutput;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.KvEntry;
import io.flotilla.client.KvStatus;
import io.flotilla.client.KvUpdate;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Prints the results of {@link KvCommand}. Only {@link #value} prints a value's own bytes; elsewhere it is JSON. */
record KvPrinter(PrintWriter out, OutputOptions output) {

    /** Text gets a line break if it has none. Other values are printed exactly. */
    void value(KvEntry entry) throws IOException, CommandFailure {
        if (output.isJson()) {
            output.printLines(out, List::of, () -> json(entry));
        } else if (Utf8.isWellFormed(entry.value())) {
            out.print(entry.text() + (entry.text().endsWith("\n") ? "" : "\n"));
            out.flush();
        } else {
            System.out.write(entry.value());
            if (System.out.checkError()) {
                throw new CommandFailure("the output could not be written: the pipe is closed or the disk is full");
            }
        }
    }

    void entries(List<KvEntry> entries) throws IOException {
        var table = new Table("KEY", "CREATE-REVISION", "MOD-REVISION", "LEASE", "BYTES");
        entries.forEach(entry -> table.row(
                entry.key(),
                entry.createRevision(),
                entry.modRevision(),
                entry.lease() == 0 ? "-" : entry.lease(),
                entry.value().length));
        output.print(
                out, () -> table, () -> entries.stream().map(KvPrinter::json).toList());
    }

    void result(String name, Object value) throws IOException {
        output.printLines(out, () -> List.of(String.valueOf(value)), () -> Map.of(name, value));
    }

    void status(KvStatus status) throws IOException {
        var table = new Table("LEADER", "REVISION", "HISTORY-START", "KEYS", "LEASES", "BYTES", "LIMIT")
                .row(
                        status.leaderId(),
                        status.revision(),
                        status.historyStartRevision(),
                        status.keys(),
                        status.leases(),
                        status.usedBytes(),
                        status.limitBytes());
        output.print(out, () -> table, () -> status);
    }

    /** One line for each event. */
    void update(KvUpdate update) throws IOException {
        for (KvUpdate.Event event : update.events()) {
            KvEntry entry = event.entry();
            String type = event.deleted() ? "DELETE" : update.snapshot() ? "EXISTS" : "PUT";
            Map<String, Object> fields = json(entry);
            fields.put("type", type);
            String value = event.deleted() ? "" : " " + JsonOutput.line(entry.text());
            out.println(
                    output.isJson()
                            ? JsonOutput.line(fields)
                            : entry.modRevision() + " " + type + " " + entry.key() + value);
        }
    }

    private static Map<String, Object> json(KvEntry entry) {
        boolean text = Utf8.isWellFormed(entry.value());
        return new TreeMap<>(Map.of(
                "key",
                entry.key(),
                text ? "value" : "valueBase64",
                text ? entry.text() : Base64.getEncoder().encodeToString(entry.value()),
                "createRevision",
                entry.createRevision(),
                "modRevision",
                entry.modRevision(),
                "lease",
                entry.lease(),
                "lock",
                entry.lock()));
    }
}
