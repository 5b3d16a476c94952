package io.flotilla.system.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The registry on a port of its own, with the HTTP API off. */
@Timeout(120)
class RegistryListenerTest {
    private static final int PORT = FreePorts.take(1).getFirst();

    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("schema.registry.listener", "127.0.0.1:" + PORT));

    private final RestRegistry registry = new RestRegistry("127.0.0.1:" + PORT);
    private final List<Socket> sockets = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void servesOnlyTheRegistry() {
        int id = registry.register("orders-value", "\"int\"");

        assertThat(registry.get("/subjects/orders-value/versions/1").get("id").asInt())
                .isEqualTo(id);
        assertThat(registry.get("/")).isEqualTo(RestRegistry.json("{}"));
        assertThat(registry.get("/v1/metadata/id").has("scope")).isTrue();
        for (String path : List.of("/v1/topics", "/metrics", "/console/index.html")) {
            assertThat(registry.send("GET", path, "").statusCode()).as(path).isEqualTo(404);
        }
        assertThat(new RestRegistry(NODE.layout().http(1)).fails(403, "GET", "/subjects", ""))
                .contains("http.api.enable");
    }

    @ParameterizedTest
    @CsvSource({
        "schema-registry:8081, Accept: */*, 200",
        "Project_Registry_1, Sec-Fetch-Mode: cors, 200",
        "rebound.example:8081, Accept: */*, 403",
        "rebound.:8081, Accept: */*, 403",
        "[2001:db8::1]:8081, Accept: */*, 403",
        "schema-registry:8081, Origin: http://schema-registry:8081, 403",
        "schema-registry:8081, Referer: http://schema-registry:8081/page, 403",
        "schema-registry:8081, Sec-Fetch-Site: same-origin, 403"
    })
    void anAliasIsAcceptedUnlessAWebPageUsesIt(String host, String header, int status) throws IOException {
        assertThat(statusOf(host, header)).isEqualTo(status);
    }

    @Test
    void idleClientsLockOutNoOther() throws IOException {
        for (int client = 1; client <= 400; client++) {
            assertThat(statusOf("localhost", "Accept: */*"))
                    .as("client %d", client)
                    .isEqualTo(200);
        }
    }

    /** Leaves the connection open. */
    private int statusOf(String host, String header) throws IOException {
        var socket = new Socket("127.0.0.1", PORT);
        sockets.add(socket);
        socket.getOutputStream()
                .write(("GET /subjects HTTP/1.1\r\nHost: " + host + "\r\n" + header + "\r\n\r\n").getBytes(UTF_8));
        var response = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        return Integer.parseInt(response.readLine().split(" ", -1)[1]);
    }
}
