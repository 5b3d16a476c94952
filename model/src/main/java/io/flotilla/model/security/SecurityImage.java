package io.flotilla.model.security;

import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** The ACLs, credentials and quotas at one revision. Immutable. */
public record SecurityImage(
        AclsImage acls,
        PMap<ScramUser, ScramCredential> credentials,
        PMap<QuotaKey, Number> quotas,
        PMap<Acl, String> copiedAcls) {
    public static final SecurityImage EMPTY =
            new SecurityImage(AclsImage.EMPTY, TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

    public SecurityImage withAcl(Acl acl, boolean present) {
        return withAcl(acl, present, "");
    }

    public SecurityImage withAcl(Acl acl, boolean present, String copiedFrom) {
        return new SecurityImage(
                acls.with(acl, present),
                credentials,
                quotas,
                copiedFrom.isEmpty() ? copiedAcls.minus(acl) : copiedAcls.plus(acl, copiedFrom));
    }

    /** The id of the cluster from which a mirror copied the ACL; empty if it was created here. */
    public String copiedFrom(Acl acl) {
        return copiedAcls.getOrDefault(acl, "");
    }

    public SecurityImage withCredential(ScramUser user, Optional<ScramCredential> credential) {
        return new SecurityImage(
                acls,
                credential.map(set -> credentials.plus(user, set)).orElseGet(() -> credentials.minus(user)),
                quotas,
                copiedAcls);
    }

    public SecurityImage withQuota(QuotaKey key, Optional<Number> value) {
        return new SecurityImage(
                acls, credentials, value.isPresent() ? quotas.plus(key, value.get()) : quotas.minus(key), copiedAcls);
    }
}
