package io.flotilla.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.server.http.Health.Role;
import io.flotilla.server.http.Page.Response;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HealthTest {
    private static final Role CONTROLLER = new Role("controller", "", Map.of("term", 7L));
    private static final Role FENCED = new Role("broker", "it is \"fenced\"", Map.of("epoch", 12L));

    @Test
    void aNodeIsReadyWhenEveryRoleIs() {
        Response ready = new Health(3, () -> List.of(CONTROLLER)).ready();
        assertThat(ready.status()).isEqualTo(200);
        assertThat(ready.body()).isEqualToIgnoringNewLines("""
                {
                  "status" : "ready",
                  "node" : 3,
                  "controller" : {
                    "status" : "ready",
                    "term" : 7
                  }
                }
                """);
    }

    @Test
    void unreadyRoleGives503WithItsReason() {
        Response ready = new Health(3, () -> List.of(CONTROLLER, FENCED)).ready();
        assertThat(ready.status()).isEqualTo(503);
        assertThat(ready.body())
                .contains("\"status\" : \"not ready\"", "\"lacking\" : \"it is \\\"fenced\\\"\"", "\"epoch\" : 12");
    }

    @Test
    void unreadyNodeIsStillLive() {
        Response live = new Health(3, () -> List.of(FENCED)).live();
        assertThat(live.status()).isEqualTo(200);
        assertThat(live.body()).contains("\"status\" : \"live\"");
    }
}
