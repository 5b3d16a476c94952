package io.flotilla.server.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A test CA that scripts/make-certificate.sh creates when it issues the first certificate. */
record TestCa(Path folder) {
    String certificate() throws IOException {
        return Files.readString(folder.resolve("ca.pem"));
    }

    /** A node's key and certificate, in PEM. */
    String issue(String host, int days) throws IOException, InterruptedException {
        Process script = new ProcessBuilder(
                        "../scripts/make-certificate.sh",
                        "--secrets",
                        folder.toString(),
                        "--node",
                        "1",
                        "--host",
                        host,
                        "--days",
                        Integer.toString(days))
                .redirectErrorStream(true)
                .start();
        String output = new String(script.getInputStream().readAllBytes(), UTF_8);
        assertThat(script.waitFor()).as(output).isZero();
        return Files.readString(folder.resolve("node-1.pem"));
    }
}
