package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.internal.v1.SecurityResult;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.ClientQuota;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.stream.Stream;

/** Changes ACLs, credentials and quotas, all or none. An invalid entry throws IllegalArgumentException. */
final class AlterSecurity {
    static final int ACLS_MAX = 100_000;
    static final int CREDENTIALS_MAX = 20_000;
    static final int QUOTAS_MAX = 30_000;

    private AlterSecurity() {}

    static int entries(SecurityOperation operation) {
        return operation.getDeleteFiltersCount()
                + operation.getCreateAclsCount()
                + operation.getCredentialsCount()
                + operation.getQuotasCount();
    }

    static Administration.Result decide(Draft draft, SecurityOperation operation) {
        if (draft.image().featureLevel() < FeatureRange.KAFKA_PARITY) {
            checkKnownToOlderVoters(operation);
        }
        List<AclFilter> filters = operation.getDeleteFiltersList().stream()
                .map(SecurityMessages::filter)
                .toList();
        if (draft.image().featureLevel() < FeatureRange.KV && namesKeys(operation)) {
            throw needsLevel("an ACL for keys", FeatureRange.KV);
        }
        boolean keep =
                operation.getKeepTransactionalIdAcls() && draft.image().featureLevel() >= FeatureRange.TRANSACTIONS;
        String source = operation.getCopiedFrom();
        List<Acl> deleted = filters.isEmpty()
                ? List.of()
                : security(draft).acls().stream()
                        .filter(acl -> source.isEmpty()
                                || source.equals(security(draft).copiedFrom(acl)))
                        .filter(acl -> filters.stream()
                                .anyMatch(filter -> filter.matches(acl)
                                        && (operation.getDeleteKeyAcls()
                                                || filter.namesKeys()
                                                || acl.pattern().type() != Resource.Type.KEY)
                                        && (!keep
                                                || filter.namesTransactionalIds()
                                                || acl.pattern().type() != Resource.Type.TRANSACTIONAL_ID)))
                        .toList();
        if (deleted.size() > RequestBounds.ITEMS_MAX) {
            throw new IllegalArgumentException("the filters match " + deleted.size() + " ACLs, over the limit of "
                    + RequestBounds.ITEMS_MAX + "; narrow them");
        }
        deleted.forEach(acl -> draft.add(new AclSet(acl, false)));
        for (AclBinding message : operation.getCreateAclsList()) {
            Acl acl = SecurityMessages.acl(message);
            if (acl.hasHostRange() && draft.image().featureLevel() < FeatureRange.ACL_HOST_RANGES) {
                throw needsLevel("an ACL for a range of hosts", FeatureRange.ACL_HOST_RANGES);
            }
            // A user who creates a copied ACL again takes it over, so that the mirror no longer revokes it.
            boolean takenOver =
                    source.isEmpty() && !security(draft).copiedFrom(acl).isEmpty();
            if (takenOver || !security(draft).acls().contains(acl)) {
                draft.add(new AclSet(acl, true, source));
            }
        }
        operation.getCredentialsList().forEach(message -> draft.add(SecurityMessages.credential(message)));
        operation.getQuotasList().forEach(message -> draft.add(quota(draft, message)));
        checkCount("ACLs", security(draft).acls().size(), ACLS_MAX);
        checkCount("credentials", security(draft).credentials().size(), CREDENTIALS_MAX);
        checkCount("quotas", security(draft).quotas().size(), QUOTAS_MAX);
        SecurityResult.Builder result = SecurityResult.newBuilder();
        deleted.forEach(acl -> result.addDeletedAcls(SecurityMessages.toMessage(acl)));
        return new Administration.Result(AdministrativeResult.newBuilder().setAlterSecurity(result), deleted.size());
    }

    private static QuotaSet quota(Draft draft, ClientQuota message) {
        if (draft.image().featureLevel() >= FeatureRange.EXTENDED_QUOTAS) {
            return SecurityMessages.quota(message);
        }
        // Older voters reject the new keys, but ignore the new fields.
        boolean ofAddress = QuotaKey.Type.named(message.getKey()) == QuotaKey.Type.CONNECTION_CREATION_RATE;
        QuotaSet quota = SecurityMessages.quota(
                ofAddress
                        ? message
                        : message.toBuilder().clearIp().clearFractionalValue().build());
        if (quota.key().isExtended()) {
            throw needsLevel("this " + message.getKey() + " quota", FeatureRange.EXTENDED_QUOTAS);
        }
        return quota;
    }

    private static IllegalArgumentException needsLevel(String subject, int level) {
        return new IllegalArgumentException(
                subject + " needs feature level " + level + "; upgrade all nodes, then raise the level");
    }

    private static boolean namesKeys(SecurityOperation operation) {
        return Stream.concat(operation.getCreateAclsList().stream(), operation.getDeleteFiltersList().stream())
                .anyMatch(acl -> SecurityMessages.filter(acl).namesKeys());
    }

    private static void checkKnownToOlderVoters(SecurityOperation operation) {
        boolean colon = operation.getCredentialsList().stream()
                .anyMatch(credential -> credential.getUser().contains(":"));
        boolean kafkaOnly = Stream.concat(
                        operation.getCreateAclsList().stream(), operation.getDeleteFiltersList().stream())
                .anyMatch(acl -> SecurityMessages.filter(acl).needsKafkaParity());
        if (colon || kafkaOnly) {
            throw new IllegalArgumentException(
                    (colon ? "a colon in a user name" : "an ACL for transactions or delegation tokens")
                            + " needs feature level " + FeatureRange.KAFKA_PARITY
                            + "; upgrade all nodes, then raise the level");
        }
    }

    private static SecurityImage security(Draft draft) {
        return draft.image().security();
    }

    private static void checkCount(String what, int count, int max) {
        if (count > max) {
            throw new IllegalArgumentException("the cluster would have " + count + " " + what + ", over the limit of "
                    + max + "; delete some first");
        }
    }
}
