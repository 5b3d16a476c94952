package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.ALICE;
import static io.flotilla.broker.request.security.TestNode.HOST;
import static io.flotilla.broker.request.security.TestNode.caller;
import static io.flotilla.model.security.AclOperation.READ;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.CreateAclsRequest;
import io.flotilla.proto.v1.CreateAclsResponse;
import org.junit.jupiter.api.Test;

/** Clients can neither forge audit lines nor fill the disk with them. */
class AuditLogTest {
    private final TestNode node = new TestNode();

    @Test
    void clientInputIsEscaped() {
        node.audit.denied(caller("alice", "a\"\\\nb", HOST), READ, Resource.topic("orders"));

        assertThat(node.audited)
                .containsExactly("event=denied principal=\"User:alice\" host=\"192.0.2.1\""
                        + " client_id=\"a\\\"\\\\\\u000ab\" operation=READ resource=\"TOPIC:orders\"");
    }

    @Test
    void aBulkGrantIsLoggedWhole() {
        var request = CreateAclsRequest.newBuilder();
        for (int user = 0; user < 1_000; user++) {
            request.addAclsBuilder().setPrincipal("User:" + user);
        }

        node.audit
                .change(ALICE, request.build(), completedFuture(CreateAclsResponse.getDefaultInstance()))
                .join();

        assertThat(node.audited).singleElement().asString().contains("User:999");
    }

    @Test
    void denialsOverTheRateLimitAreSuppressedAndCountedInTheNextLine() {
        for (int denial = 0; denial < AuditLog.DENIALS_PER_SECOND_MAX + 5; denial++) {
            node.audit.denied(ALICE, READ, Resource.CLUSTER);
        }
        assertThat(node.audited).hasSize(AuditLog.DENIALS_PER_SECOND_MAX);

        node.clock.passMs(1_000);
        node.audit.authenticationFailed(HOST, "wrong password");
        assertThat(node.audited).last().asString().endsWith(" suppressed=5");
    }
}
