package io.flotilla.model.security;

import java.util.Optional;
import java.util.OptionalLong;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** The ACLs, credentials and quotas at one revision. Immutable. */
public record SecurityImage(AclsImage acls, PMap<ScramUser, ScramCredential> credentials, PMap<QuotaKey, Long> quotas) {
    public static final SecurityImage EMPTY = new SecurityImage(AclsImage.EMPTY, TreePMap.empty(), TreePMap.empty());

    public SecurityImage withAcl(Acl acl, boolean present) {
        return new SecurityImage(acls.with(acl, present), credentials, quotas);
    }

    public SecurityImage withCredential(ScramUser user, Optional<ScramCredential> credential) {
        return new SecurityImage(
                acls,
                credential.map(set -> credentials.plus(user, set)).orElseGet(() -> credentials.minus(user)),
                quotas);
    }

    public SecurityImage withQuota(QuotaKey key, OptionalLong value) {
        return new SecurityImage(
                acls, credentials, value.isPresent() ? quotas.plus(key, value.getAsLong()) : quotas.minus(key));
    }
}
