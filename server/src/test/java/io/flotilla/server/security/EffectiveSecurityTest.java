package io.flotilla.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether the file or the metadata decides, before and after the node has caught up. */
class EffectiveSecurityTest {
    private static final Map<String, String> ACLS = Map.of("authorizer.class.name", BrokerConfigKey.AUTHORIZER);

    private MetadataImage image = MetadataImage.EMPTY;
    private boolean caughtUp;

    @Test
    void theFileDecidesUntilTheClusterStoresSettings() throws Exception {
        Authorizer secured = start("broker", ACLS);
        Authorizer open = start("broker", Map.of());
        caughtUp = true;
        assertThat(error(secured)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(error(open)).isEmpty();

        image = storing(ACLS);
        assertThat(error(open)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    }

    @Test
    void aNodeKeepsTheAuthorizerOfItsFile() throws Exception {
        Authorizer secured = start("broker", ACLS);
        caughtUp = true;

        image = storing(Map.of());
        assertThat(error(secured)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);

        image = storing(Map.of("authorizer.class.name", ""));
        assertThat(error(secured)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    }

    @ParameterizedTest
    @CsvSource({"allow.everyone.if.no.acl.found, true", "super.users, User:ANONYMOUS"})
    void aPermissionThatItsFileNoLongerGrantsEndsButADynamicDefaultCanAddOne(String key, String value)
            throws Exception {
        Authorizer secured = start("broker", ACLS);
        Authorizer bare = start("broker", Map.of());
        caughtUp = true;

        image = with(storing(ACLS), BrokerConfigsImage.STATIC_CONTROLLER, key, value);
        assertThat(error(secured)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(error(bare)).isEmpty();

        image = with(image, BrokerConfigsImage.ALL, key, value);
        assertThat(error(secured)).contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);

        image = with(storing(ACLS), BrokerConfigsImage.ALL, key, value);
        assertThat(error(secured)).isEmpty();
    }

    private static MetadataImage with(MetadataImage image, int layer, String key, String value) {
        return image.withBrokerConfigs(image.brokerConfigs().with(layer, key, Optional.of(value)));
    }

    @Test
    void staleMetadataCanEnableTheAuthorizerButNotDisableIt() throws Exception {
        image = storing(ACLS);
        assertThat(error(start("broker", Map.of()))).contains(ErrorCode.LEADER_NOT_AVAILABLE);

        image = storing(Map.of());
        assertThat(error(start("broker", ACLS))).contains(ErrorCode.LEADER_NOT_AVAILABLE);
    }

    @Test
    void aControllerWithoutLoginsCanStillBeScraped() throws Exception {
        image = storing(ACLS);
        caughtUp = true;

        assertThat(error(start("controller", Map.of()))).isEmpty();
    }

    @Test
    void cachedDecisionsExpireWithASecurityKeyButNotWithAnother() throws Exception {
        Authorizer authorizer = start("broker", Map.of());
        caughtUp = true;
        image = storing(Map.of());
        Authorizer.Version before = authorizer.versionFor(CallContext.ANONYMOUS);

        image = storing(Map.of("num.partitions", "2"));
        assertThat(before.isSameAs(authorizer.versionFor(CallContext.ANONYMOUS)))
                .isTrue();

        image = storing(ACLS);
        assertThat(before.isSameAs(authorizer.versionFor(CallContext.ANONYMOUS)))
                .isFalse();
    }

    /** Metadata in which these settings are in force. */
    static MetadataImage storing(Map<String, String> settings) {
        BrokerConfigsImage configs =
                BrokerConfigsImage.EMPTY.with(BrokerConfigsImage.FILES, "1.roles", Optional.of("broker"));
        for (var setting : settings.entrySet()) {
            configs = configs.with(BrokerConfigsImage.ALL, setting.getKey(), Optional.of(setting.getValue()));
        }
        return MetadataImage.EMPTY.withBrokerConfigs(configs);
    }

    private Authorizer start(String role, Map<String, String> keys) throws Exception {
        Map<String, String> file = new HashMap<>(keys);
        file.putAll(Map.of("node.id", "1", "cluster.id", "test", "process.roles", role, "log.dirs", "data"));
        file.put("controller.quorum.bootstrap.servers", "127.0.0.1:9093");
        if (role.equals("controller")) {
            file.put("controller.quorum.voters", "1@127.0.0.1:9094");
            file.put("listeners", "INTERNAL://127.0.0.1:9093");
        }
        NodeConfig config = NodeConfig.of("test", ServerProperties.of("test", file, Map.of()));
        NodeSecurity security = NodeSecurity.withoutTls(config.security(), new SystemClock());
        security.follow(
                () -> Optional.of(image).filter(any -> caughtUp),
                new StaticConfig(1, config.broker(), config.controller(), Map.of()),
                () -> image);
        return security.authorizer();
    }

    private static Optional<ErrorCode> error(Authorizer authorizer) {
        var caller = new CallContext(CallContext.ANONYMOUS, "", "", "HTTP", Long.MAX_VALUE, "");
        return authorizer.check(caller, AclOperation.DESCRIBE, Resource.CLUSTER).map(FlotillaError::code);
    }
}
