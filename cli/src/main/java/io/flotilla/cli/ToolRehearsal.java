package io.flotilla.cli;

import io.flotilla.cli.rpc.EmptyServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The training run for a user's archive of the tools' classes, which scripts/flotilla creates in the background. Unlike
 * {@link RehearseCommand}, it starts no node, so it takes seconds and offers nothing to other users of the host. Most
 * commands fail on the empty responses, but only after they have loaded their classes.
 */
public final class ToolRehearsal {
    /** The run has the lowest priority. After an hour, the launcher would start another. */
    private static final int TIMEOUT_SECONDS = 1_800;

    private static final List<String> COMMANDS = List.of(
            "cluster health",
            "cluster health --output json",
            "cluster describe",
            "topics --list",
            "topics --describe --topic t",
            "topics --create --topic t",
            "configs --describe --topic t",
            "consumer-groups --list",
            "console-producer --topic t --command-property max.block.ms=100",
            "console-consumer --topic t --timeout-ms 100");

    private ToolRehearsal() {}

    public static void main(String[] args) throws IOException {
        CompletableFuture.delayedExecutor(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .execute(() -> Runtime.getRuntime().halt(1));
        System.setIn(new ByteArrayInputStream("a line\n".getBytes(StandardCharsets.UTF_8)));
        run();
        System.exit(0);
    }

    private static void run() throws IOException {
        Main.run("help");
        try (var server = new EmptyServer()) {
            for (String command : COMMANDS) {
                Main.run((command + " --bootstrap-server " + server.endpoint()).split(" "));
            }
        }
    }
}
