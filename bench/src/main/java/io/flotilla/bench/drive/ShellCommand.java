package io.flotilla.bench.drive;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Runs load generators one after another in this JVM, so that the client stays as warm as the brokers. */
@Command(name = "shell", description = "Run one load generator per line of standard input, until one fails.")
final class ShellCommand implements Callable<Integer> {
    @Override
    public Integer call() throws IOException {
        // Not a Reader: its buffer would consume input that is meant for the running load generator.
        StringBuilder line = new StringBuilder();
        for (int next = System.in.read(); next >= 0; next = System.in.read()) {
            if (next != '\n') {
                line.append((char) next);
            } else if (!line.isEmpty()) {
                int status = new CommandLine(new DriveCommand())
                        .execute(line.toString().split(" ", -1));
                if (status != 0) {
                    return status;
                }
                line.setLength(0);
            }
        }
        return 0;
    }
}
