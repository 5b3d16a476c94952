package io.flotilla.cli.common;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The --output option: a table or JSON. */
public final class OutputOptions {

    enum Format {
        TABLE,
        JSON
    }

    @Option(names = "--output", defaultValue = "table", description = "table or json; default: ${DEFAULT-VALUE}")
    private Format format = Format.TABLE;

    public boolean isJson() {
        return format == Format.JSON;
    }

    /** Like {@link #print}, for tools whose Kafka counterpart prints machine-readable lines instead of a table. */
    public void printLines(PrintWriter out, Supplier<List<String>> lines, Supplier<?> json)
            throws JsonProcessingException {
        if (format == Format.JSON) {
            out.println(JsonOutput.document(json.get()));
        } else {
            lines.get().forEach(out::println);
        }
        out.flush();
    }

    /** Prints a result in the selected format. {@code json} supplies any value that Jackson can serialize. */
    public void print(PrintWriter out, Supplier<Table> table, Supplier<?> json) throws JsonProcessingException {
        if (format == Format.JSON) {
            out.println(JsonOutput.document(json.get()));
            out.flush();
        } else {
            table.get().print(out);
        }
    }

    /** Flushes the output and fails if any of it was lost, so that truncated output is not mistaken for complete. */
    public static void failIfOutputLost(PrintWriter out) throws CommandFailure {
        if (out.checkError()) {
            throw new CommandFailure("the output could not be written: the pipe is closed or the disk is full");
        }
    }
}
