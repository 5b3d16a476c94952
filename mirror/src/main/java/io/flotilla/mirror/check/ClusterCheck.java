package io.flotilla.mirror.check;

import com.google.common.base.Strings;
import com.google.common.collect.Maps;
import io.flotilla.mirror.admin.AclCopier;
import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Checks what the source's clients rely on besides topics and groups: broker configs, users, quotas, ACLs. Blocks. */
public record ClusterCheck(TargetCluster local, SourceCluster source, Findings findings) {
    private static final String MECHANISMS = "sasl.enabled.mechanisms";
    private static final String SET_HERE = "set it on the brokers here; 'flotilla config check' reads Kafka's file";

    /** Delegation tokens are recognized by their key, because describing them would return their secrets. */
    private static final List<Rule> RULES = List.of(
            new Rule(
                    ".*\\.class(\\.name)?|metric.reporters|security.providers|group.consumer.assignors",
                    "(?!(org\\.apache\\.)?kafka\\.).*\\..*",
                    "broker plug-ins are not supported",
                    "use the built-in ACLs, logins, quotas, assignors and metrics"),
            new Rule(
                    MECHANISMS,
                    "(?!(PLAIN|SCRAM-SHA-(256|512)|OAUTHBEARER|GSSAPI)$).+",
                    "this mechanism is not supported",
                    "move its clients to SCRAM, OAUTHBEARER or certificates"),
            new Rule(MECHANISMS, "PLAIN", "users in a JAAS config are not copied", "create them with 'flotilla users'"),
            new Rule(MECHANISMS, "OAUTHBEARER|GSSAPI", "its settings are not copied", SET_HERE),
            new Rule(
                    "delegation.token.(secret|master).key",
                    ".*",
                    "delegation tokens are not supported",
                    "give their clients SCRAM users or JWTs"),
            new Rule(
                    "transaction.two.phase.commit.enable",
                    "true",
                    "two-phase commit is not supported",
                    "keep such producers on Kafka"),
            new Rule(
                    "remote.log.storage.system.enable",
                    "true",
                    "mirrored topics are not tiered by default, and this check does not count remote segments",
                    "add disk space for them, or set remote.storage.enable=true on the mirrored topics"),
            new Rule(
                    "ssl.principal.mapping.rules|sasl.kerberos.principal.to.local.rules|super.users"
                            + "|allow.everyone.if.no.acl.found|offsets.retention.minutes|transaction.max.timeout.ms"
                            + "|offset.metadata.max.bytes",
                    ".*",
                    "broker configs are not copied",
                    SET_HERE));

    /** Applies to a broker config that is set, if the patterns match its key and an element of its value. */
    private record Rule(String key, String element, String problem, String remedy) {}

    public void run(boolean copyAcls) {
        findings.check("broker configs", () -> {
            List<String> ids = source.get(source.admin().describeCluster().nodes()).stream()
                    .map(Node::idString)
                    .toList();
            source.configs(ConfigResource.Type.BROKER, ids).values().stream()
                    .flatMap(call -> source.get(call).entries().stream())
                    .distinct()
                    .forEach(entry -> checkConfig(entry, findings));
        });
        findings.check("SCRAM users", this::checkUsers);
        findings.check(
                "quotas",
                () -> source.get(source.admin()
                                .describeClientQuotas(ClientQuotaFilter.all())
                                .entities())
                        .forEach((entity, values) ->
                                values.forEach((key, value) -> checkQuota(entity.entries(), key, value))));
        checkAcls(copyAcls);
    }

    static void checkConfig(ConfigEntry entry, Findings findings) {
        if (entry.isDefault()) {
            return;
        }
        String key = entry.name().replaceFirst("^listener\\.name\\.[^.]+\\.", "");
        String value = entry.isSensitive() ? "" : Strings.nullToEmpty(entry.value());
        for (Rule rule : RULES) {
            List<String> matching = Stream.of(value.split(",", -1))
                    .map(String::strip)
                    .filter(element -> key.matches(rule.key()) && element.matches(rule.element()))
                    .toList();
            if (!matching.isEmpty()) {
                findings.note(
                        "broker config " + entry.name() + (value.isEmpty() ? "" : "=" + String.join(",", matching)),
                        rule.problem(),
                        rule.remedy());
            }
        }
    }

    private void checkUsers() {
        Set<String> users = new TreeSet<>(
                source.get(source.admin().describeUserScramCredentials().users()));
        local.image().security().credentials().keySet().forEach(user -> users.remove(user.name()));
        users.forEach(
                user -> findings.note("user " + user, "its password is not copied", "create it with 'flotilla users'"));
    }

    private void checkQuota(Map<String, String> entity, String key, double value) {
        String resource = "quota " + key + " of " + Maps.toMap(entity.keySet(), type -> name(entity, type));
        try {
            var quota = new QuotaKey(
                    name(entity, ClientQuotaEntity.USER),
                    name(entity, ClientQuotaEntity.CLIENT_ID),
                    QuotaKey.Type.named(key));
            if (!local.image().security().quotas().containsKey(quota)) {
                findings.note(resource, "it is not copied", "set it to " + (long) value + " with 'flotilla configs'");
            }
        } catch (IllegalArgumentException e) {
            findings.note(resource, "it is not supported", "limit the client's byte rates or connections instead");
        }
    }

    private static String name(Map<String, String> entity, String type) {
        return Objects.requireNonNullElse(entity.getOrDefault(type, ""), QuotaKey.DEFAULT);
    }

    private void checkAcls(boolean copy) {
        if (copy && !local.authorizer().isEnabled()) {
            findings.blocking("ACLs", "this cluster would not enforce them", "set authorizer.class.name");
        }
        var call = source.admin().describeAcls(AclBindingFilter.ANY).values();
        try {
            Set<Acl> missing = AclCopier.convertAll(source.get(call), findings);
            missing.removeIf(local.image().security().acls()::contains);
            if (!copy && !missing.isEmpty()) {
                findings.note("ACLs", "this cluster lacks " + missing.size() + " of the source's", "add --copy-acls");
            }
            missing.stream()
                    .filter(acl -> acl.pattern().type() == Resource.Type.CLUSTER)
                    .forEach(acl -> findings.note(
                            AclCopier.describe(acl),
                            "ACLs of the cluster are never copied",
                            "add it with 'flotilla acls' if it is needed"));
        } catch (FlotillaException e) {
            boolean disabled = call.toCompletionStage()
                    .toCompletableFuture()
                    .handle((acls, failure) -> failure instanceof SecurityDisabledException)
                    .getNow(false);
            if (copy) {
                findings.blocking("ACLs", e.error().message(), "fix that in the source, or omit --copy-acls");
            } else if (!disabled) {
                findings.unchecked("ACLs", e);
            }
        }
    }
}
