package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Kv;
import io.flotilla.client.KvEntry;
import io.flotilla.client.KvTxn;
import io.flotilla.client.KvWatch;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.StubClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The ACLs of keys. The caller is anonymous, and may use whatever no ACL covers. */
@Timeout(120)
class KvAclTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found",
                    "true"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void listingsAndWatchesLeaveOutWhatTheCallerMayNotReadAndSoDoesTheLog() {
        try (var kv = new Kv(NODE.config(Map.of()));
                var stub = new StubClient(NODE.address(1))) {
            allow("/app/secret/", "Write");
            kv.put("/app/secret/a", "hidden");
            KvWatch watch = kv.watch("/app/");
            assertThat(watch.poll(TIMEOUT).orElseThrow().events()).isEmpty();

            kv.commit(new KvTxn().put("/app/secret/b", new byte[1]).put("/app/open", new byte[1]));

            assertThat(watch.poll(TIMEOUT).orElseThrow().events())
                    .extracting(event -> event.entry().key())
                    .containsExactly("/app/open");
            assertThat(kv.list("/app/")).extracting(KvEntry::key).containsExactly("/app/open");
            assertThatThrownBy(() -> kv.get("/app/secret/a"))
                    .hasMessageContaining("is not allowed READ on key '/app/secret/a'");
            assertThatThrownBy(() -> kv.add("/app/secret/n", 0)).hasMessageContaining("READ");
            assertThatThrownBy(() -> kv.commit(
                            new KvTxn().ifValue("/app/secret/a", new byte[0]).delete("/x")))
                    .hasMessageContaining("READ");
            assertThatThrownBy(() -> stub.streams()
                            .read(ReadRequest.newBuilder()
                                    .setTopic(InternalTopics.KV)
                                    .build())
                            .next())
                    .hasMessageContaining("PERMISSION_DENIED");
        }
    }

    @Test
    void readDoesNotAllowWritesOrLocks() {
        try (var kv = new Kv(NODE.config(Map.of()))) {
            allow("/readonly/", "Read");

            assertThat(kv.get("/readonly/a")).isEmpty();
            assertThatThrownBy(() -> kv.delete("/readonly/a")).hasMessageContaining("KEY_AUTHORIZATION_FAILED");
            assertThatThrownBy(() -> kv.lock("/readonly/l", kv.lease(TIMEOUT))).hasMessageContaining("WRITE");
        }
    }

    @Test
    void aHolderLosesItsLockWithItsRightToWrite() throws Exception {
        try (var kv = new Kv(NODE.config(Map.of()))) {
            var lock = kv.lock("/revoked/l", kv.lease(Duration.ofSeconds(6)));

            allow("/revoked/", "Read");

            assertThat(lock.lost()).succeedsWithin(TIMEOUT);
            assertThat(lock.lost().get().message()).contains("WRITE on key '/revoked/l'");
        }
    }

    @Test
    void clientsThatDoNotKnowKeysNeitherSeeNorDeleteTheirAcls() throws Exception {
        allow("/other/", "All");
        try (var kafka = org.apache.kafka.clients.admin.Admin.create(Map.of("bootstrap.servers", NODE.address(1)));
                var stub = new StubClient(NODE.address(1))) {
            var released = SecurityServiceGrpc.newBlockingStub(stub.channel());
            assertThat(kafka.describeAcls(AclBindingFilter.ANY).values().get()).isEmpty();
            assertThat(kafka.deleteAcls(List.of(AclBindingFilter.ANY)).all().get())
                    .isEmpty();
            assertThat(released.describeAcls(DescribeAclsRequest.getDefaultInstance())
                            .getAclsList())
                    .isEmpty();
        }
        assertThat(InProcessCommand.run("acls", NODE.address(1), "--list").output())
                .contains("/other/");
    }

    private static void allow(String prefix, String operation) {
        InProcessCommand result = InProcessCommand.run(
                "acls",
                NODE.address(1),
                "--add",
                "--key",
                prefix,
                "--resource-pattern-type",
                "prefixed",
                "--allow-principal",
                "User:ANONYMOUS",
                "--operation",
                operation);
        assertThat(result.code()).as(result.output()).isZero();
    }
}
