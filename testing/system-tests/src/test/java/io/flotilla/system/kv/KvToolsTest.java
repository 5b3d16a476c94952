package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** flotilla kv, and the HTTP routes. JSON responses are validated against the served OpenAPI file. */
@Timeout(120)
@Tag("smoke")
class KvToolsTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("http.api.enable", "true");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    @Test
    void keysAreWrittenReadListedAndDeleted(@TempDir Path folder) throws IOException {
        String revision = kv(0, "put", "/c/a", "one\ntwo").strip();
        kv(
                0,
                "put",
                "/c/binary",
                "--file",
                Files.write(folder.resolve("value"), new byte[] {-1}).toString());

        assertThat(kv(0, "get", "/c/a")).isEqualTo("one\ntwo\n");
        assertThat(kv(0, "get", "/c/binary", "--output", "json")).contains("\"valueBase64\" : \"/w==\"");
        assertThat(kv(0, "ls", "/c/")).containsPattern("/c/a +" + revision + " +" + revision + " +- +7");
        assertThat(kv(1, "put", "/c/a", "x", "--if-revision", "0")).contains("nothing changed");
        assertThat(kv(0, "add", "/c/n", "-3")).isEqualToIgnoringNewLines("-3");
        assertThat(kv(0, "put", "/c/q-", "job", "--sequential")).matches("/c/q-\\d{19}\n");
        assertThat(kv(0, "delete", "/c/", "--prefix")).isEqualToIgnoringNewLines("4");
        assertThat(kv(1, "get", "/c/a")).contains("does not exist");
        kv(0, "put", "/at", "@" + folder.resolve("value"));
        assertThat(kv(0, "get", "/at")).startsWith("@/");
        assertThat(kv(2, "get", "/c/a", "--prefix")).contains("--prefix requires watch or delete");
        assertThat(kv(2, "delete", "", "--prefix")).contains("every key");
        assertThat(Scrape.get(CLUSTER.httpAddress(1), "/metrics").body()).containsPattern("flotilla_kv_leader\\S* 1");
    }

    @Test
    void lockRunsTheCommandWithItsTokenAndStopsItWhenTheLockIsLost(@TempDir Path folder) throws Exception {
        assertThat(kv(7, "lock", "/job", "--", "sh", "-c", "exit 7")).isEmpty();
        Path token = folder.resolve("token");
        var holder = CompletableFuture.supplyAsync(() -> kv(
                1,
                "lock",
                "/job",
                "--ttl-ms",
                "6000",
                "--",
                "sh",
                "-c",
                "echo $FLOTILLA_LOCK_TOKEN > $0.new; mv $0.new $0; sleep 600; true",
                token.toString()));
        Await.until("the command runs", Duration.ofSeconds(60), () -> Files.exists(token));
        assertThat(kv(1, "lock", "/job", "--timeout-ms", "0", "--", "true")).contains("was not free");

        kv(
                0,
                "delete",
                "/job/%019d".formatted(Long.parseLong(Files.readString(token).strip())));

        assertThat(holder.get()).contains("was lost, so the command was stopped");
        assertThat(kv(0, "status", "--output", "json")).contains("\"leases\" : 0");
    }

    @Test
    void httpRoutesGetListPutAndDelete() throws Exception {
        long revision = http(200, "PUT", "entry?key=/h/a%20b", "{'value':'<é>'}")
                .get("revision")
                .asLong();
        http(200, "PUT", "entry?key=/h/z&if_revision=0", "{'value_base64':'/w=='}");

        assertThat(http(200, "GET", "entry?key=/h/a%20b", "").get("value").asText())
                .isEqualTo("<é>");
        assertThat(http(200, "GET", "entries?prefix=/h/&limit=1", "")
                        .get("more")
                        .asBoolean())
                .isTrue();
        assertThat(http(200, "GET", "entries?prefix=/h/", "")
                        .at("/entries/1/value_base64")
                        .asText())
                .isEqualTo("/w==");
        assertThat(http(200, "GET", "entries?prefix=/h/&locks_only=true", "").get("entries"))
                .isEmpty();
        assertThat(http(400, "GET", "entries?locks_only=1", "").toString()).contains("true or false");
        assertThat(http(412, "DELETE", "entry?key=/h/z&if_revision=" + revision, "")
                        .toString())
                .contains("mod_revision");
        assertThat(http(200, "DELETE", "entry?key=/h/z", "").get("existed").asBoolean())
                .isTrue();
        assertThat(http(404, "GET", "entry?key=/h/z", "").toString()).contains("does not exist");
        assertThat(http(400, "GET", "entry", "").toString()).contains("key is missing");
        assertThat(http(400, "PUT", "entry?key=k", "{}").toString()).contains("value is missing");
        assertThat(http(413, "PUT", "entry?key=k", "{'value':'" + "x".repeat(300_000) + "'}")
                        .toString())
                .contains("262144");
    }

    private static String kv(int code, String... arguments) {
        InProcessCommand result = InProcessCommand.run("kv", CLUSTER.bootstrapServers(), arguments);
        assertThat(result.code()).as(result.output()).isEqualTo(code);
        return result.output();
    }

    private static JsonNode http(int status, String method, String target, String singleQuoted) throws Exception {
        URI uri = URI.create("http://" + CLUSTER.httpAddress(1) + "/v1/kv/" + target);
        HttpResponse<String> response = CLIENT.send(
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.ofString(singleQuoted.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response::body).isEqualTo(status);
        JsonNode json = JSON.readTree(response.body());
        new HttpApiSpec(Scrape.get(CLUSTER.httpAddress(1), "/v1/openapi.yaml").body())
                .checkResponse(method, uri.getPath(), status, json);
        return json;
    }
}
