package io.flotilla.model.wire;

import com.google.protobuf.ByteString;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.proto.internal.v1.ScramCredentialRecord;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.AclOperationType;
import io.flotilla.proto.v1.AclPatternType;
import io.flotilla.proto.v1.AclPermissionType;
import io.flotilla.proto.v1.AclResourceType;
import io.flotilla.proto.v1.ClientQuota;
import io.flotilla.proto.v1.UserAlteration;
import java.util.Optional;

/** Converts ACLs, credentials and quotas to and from messages. An invalid message throws IllegalArgumentException. */
public final class SecurityMessages {
    private static final String RESOURCE = "ACL_RESOURCE_TYPE_";
    private static final String PATTERN = "ACL_PATTERN_TYPE_";
    private static final String OPERATION = "ACL_OPERATION_TYPE_";
    private static final String PERMISSION = "ACL_PERMISSION_TYPE_";
    private static final String UNSPECIFIED = "UNSPECIFIED";

    private SecurityMessages() {}

    public static AclBinding toMessage(Acl acl) {
        return toMessage(AclFilter.of(acl));
    }

    public static AclBinding toMessage(AclFilter filter) {
        AclBinding.Builder message = AclBinding.newBuilder()
                .setResourceName(filter.resourceName())
                .setPrincipal(filter.principal())
                .setHost(filter.host());
        filter.resourceType().ifPresent(type -> message.setResourceType(AclResourceType.valueOf(RESOURCE + type)));
        filter.operation()
                .ifPresent(operation -> message.setOperation(AclOperationType.valueOf(OPERATION + operation)));
        filter.allow()
                .ifPresent(allow ->
                        message.setPermission(AclPermissionType.valueOf(PERMISSION + (allow ? "ALLOW" : "DENY"))));
        if (filter.patternType() != AclFilter.PatternType.ANY) {
            message.setPatternType(AclPatternType.valueOf(PATTERN + filter.patternType()));
        }
        return message.build();
    }

    public static Acl acl(AclBinding message) {
        return filter(message).toAcl();
    }

    public static AclFilter filter(AclBinding message) {
        return new AclFilter(
                name(message.getResourceType(), RESOURCE).map(Resource.Type::valueOf),
                name(message.getPatternType(), PATTERN)
                        .map(AclFilter.PatternType::valueOf)
                        .orElse(AclFilter.PatternType.ANY),
                message.getResourceName(),
                message.getPrincipal(),
                message.getHost(),
                name(message.getOperation(), OPERATION).map(AclOperation::valueOf),
                name(message.getPermission(), PERMISSION).map("ALLOW"::equals));
    }

    /** An unknown value must not count as unset, or a filter would delete more than it names. */
    private static Optional<String> name(Enum<?> value, String prefix) {
        if (!value.name().startsWith(prefix)) {
            throw new IllegalArgumentException(
                    "an ACL has an unknown " + value.getDeclaringClass().getSimpleName());
        }
        return Optional.of(value.name().substring(prefix.length())).filter(name -> !name.equals(UNSPECIFIED));
    }

    public static ScramCredentialRecord toMessage(ScramCredentialSet set) {
        ScramCredentialRecord.Builder message = ScramCredentialRecord.newBuilder()
                .setUser(set.user().name())
                .setMechanism(set.user().mechanism().saslName());
        set.credential()
                .ifPresent(keys -> message.setIterations(keys.iterations())
                        .setSalt(ByteString.copyFrom(keys.salt()))
                        .setStoredKey(ByteString.copyFrom(keys.storedKey()))
                        .setServerKey(ByteString.copyFrom(keys.serverKey())));
        return message.build();
    }

    public static ScramCredentialSet credential(ScramCredentialRecord message) {
        return new ScramCredentialSet(
                new ScramUser(message.getUser(), ScramMechanism.named(message.getMechanism())),
                message.getStoredKey().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new ScramCredential(
                                message.getIterations(),
                                message.getSalt().toByteArray(),
                                message.getStoredKey().toByteArray(),
                                message.getServerKey().toByteArray())));
    }

    /** Replaces the salted password, which would let its holder log in, with the keys derived from it. */
    public static ScramCredentialSet credential(UserAlteration message) {
        ScramMechanism mechanism = ScramMechanism.named(message.getMechanism());
        return new ScramCredentialSet(
                new ScramUser(message.getUser(), mechanism),
                message.getSaltedPassword().isEmpty()
                        ? Optional.empty()
                        : Optional.of(mechanism.credential(
                                message.getSalt().toByteArray(),
                                message.getSaltedPassword().toByteArray(),
                                message.getIterations())));
    }

    public static ClientQuota toMessage(QuotaKey key, Optional<Number> value) {
        ClientQuota.Builder message = ClientQuota.newBuilder()
                .setUser(key.user())
                .setClientId(key.clientId())
                .setIp(key.ip())
                .setKey(key.type().key());
        value.ifPresent(number -> {
            if (key.type().isFractional()) {
                message.setFractionalValue(number.doubleValue());
            } else {
                message.setValue(number.longValue());
            }
        });
        return message.build();
    }

    public static QuotaSet quota(ClientQuota message) {
        QuotaKey.Type type = QuotaKey.Type.named(message.getKey());
        QuotaKey key = new QuotaKey(message.getUser(), message.getClientId(), message.getIp(), type).validated();
        if (message.hasFractionalValue() && (message.hasValue() || !type.isFractional())) {
            throw new IllegalArgumentException(
                    type.key() + (type.isFractional() ? " has two values; set one" : " is a whole number; set value"));
        }
        Optional<Number> value = message.hasFractionalValue()
                ? Optional.of(message.getFractionalValue())
                : message.hasValue() ? Optional.of(message.getValue()) : Optional.empty();
        return new QuotaSet(key, value.map(type::validated));
    }
}
