package io.flotilla.model.security;

import static io.flotilla.model.security.AclOperation.ALL;
import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.QuotaKey.Type.MAX_CONNECTIONS;
import static io.flotilla.model.security.QuotaKey.Type.PRODUCER_BYTE_RATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** ACLs, credentials and quotas survive a snapshot. */
class SecurityImageTest {
    @Test
    void loadingTheSnapshotRestoresTheImage() {
        var orders = new ResourcePattern(Resource.Type.TOPIC, true, "orders");
        var mechanism = ScramMechanism.SCRAM_SHA_512;
        SecurityImage security = SecurityImage.EMPTY
                .withAcl(new Acl(orders, "User:alice", "*", READ, true), true)
                .withAcl(new Acl(orders, "User:*", "192.0.2.1", ALL, false), true)
                .withCredential(
                        new ScramUser("alice", mechanism),
                        Optional.of(mechanism.credential(new byte[] {1}, new byte[64], 8_192)))
                .withQuota(new QuotaKey("alice", QuotaKey.DEFAULT, PRODUCER_BYTE_RATE), Optional.of(1_024L))
                .withQuota(new QuotaKey("a", "", PRODUCER_BYTE_RATE), Optional.of(Long.MAX_VALUE - 1))
                .withQuota(new QuotaKey(QuotaKey.NAMED_DEFAULT, "", QuotaKey.Type.REQUEST_PERCENTAGE), Optional.of(0.1))
                .withQuota(QuotaKey.ofIp("::1"), Optional.of(5L))
                .withAcl(new Acl(orders, "User:*", "2001:db8::/32", ALL, false), true)
                .withQuota(new QuotaKey("", "app", MAX_CONNECTIONS), Optional.of(3L));
        MetadataImage image = MetadataImage.EMPTY
                .withCluster("cluster", "history")
                .withFeatureLevel(FeatureRange.SECURITY)
                .withSecurity(security);
        List<MetadataRecord> snapshot = new ArrayList<>();

        Snapshot.records(image, each -> snapshot.add(MetadataRecords.ofMessage(MetadataRecords.toMessage(each))));

        assertThat(Replay.all(MetadataImage.EMPTY, snapshot)).isEqualTo(image);
    }

    @Test
    void anAclThatIsCreatedHereNoLongerCountsAsCopied() {
        var acl = new Acl(new ResourcePattern(Resource.Type.TOPIC, true, "orders"), "User:alice", "*", READ, true);
        SecurityImage copied = SecurityImage.EMPTY.withAcl(acl, true, "source");

        assertThat(copied.copiedFrom(acl)).isEqualTo("source");
        assertThat(copied.withAcl(acl, true).copiedFrom(acl)).isEmpty();
    }

    @Test
    void quotasAndCredentialsOfOtherKeysStayWhenOneIsRemoved() {
        var alice = new QuotaKey("alice", "", MAX_CONNECTIONS);
        var bob = new QuotaKey("bob", "", MAX_CONNECTIONS);
        var mechanism = ScramMechanism.SCRAM_SHA_256;
        var credential = Optional.of(mechanism.credential(new byte[] {1}, new byte[32], 4_096));

        SecurityImage security = SecurityImage.EMPTY
                .withQuota(alice, Optional.of(1L))
                .withQuota(bob, Optional.of(2L))
                .withQuota(alice, Optional.empty())
                .withCredential(new ScramUser("alice", mechanism), credential)
                .withCredential(new ScramUser("bob", mechanism), credential)
                .withCredential(new ScramUser("alice", mechanism), Optional.empty());

        assertThat(security.quotas()).containsExactly(Map.entry(bob, 2L));
        assertThat(security.credentials()).containsOnlyKeys(new ScramUser("bob", mechanism));
    }
}
