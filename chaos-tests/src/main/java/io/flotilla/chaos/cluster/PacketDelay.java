package io.flotilla.chaos.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Delays the packets that a running container receives from other nodes. Ends when closed, or with this process. */
final class PacketDelay implements AutoCloseable {
    private final Process process;

    PacketDelay(Firewall container, PrivateNetwork network, double delayMs) {
        try (InputStream script = Objects.requireNonNull(PacketDelay.class.getResourceAsStream("/delay-packets.py"))) {
            List<String> command =
                    new ArrayList<>(List.of("nsenter", "--net=" + container.namespace(), "python3", "-c"));
            command.add(new String(script.readAllBytes(), StandardCharsets.UTF_8));
            // The host and the driver have the network's first addresses.
            command.addAll(List.of((delayMs + " ! -i lo ! -s " + network.address(0) + "/29").split(" ")));
            process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            if (process.getInputStream().read() < 0) {
                throw new IOException("cannot delay packets; the kernel needs nfnetlink_queue");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Call it once the container has stopped. */
    @Override
    public void close() {
        process.destroy();
    }
}
