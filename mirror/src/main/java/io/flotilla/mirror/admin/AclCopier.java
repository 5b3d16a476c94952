package io.flotilla.mirror.admin;

import com.google.common.base.Enums;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.protobuf.Message;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.v1.CreateAclsRequest;
import io.flotilla.proto.v1.DeleteAclsRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/**
 * Copies the source's ACLs of mirrored topics, of groups and of transactional ids, and deletes the copies that the
 * source revokes. ACLs of the cluster are never copied, so this cluster's administrators keep their rights.
 */
public final class AclCopier {
    private static final int ACLS_PER_CALL = 500;

    private AclCopier() {}

    /** Throws IllegalArgumentException if this cluster cannot store the ACL. */
    public static Acl convert(AclBinding binding) {
        var pattern = binding.pattern();
        var entry = binding.entry();
        return new Acl(
                new ResourcePattern(
                        Resource.Type.valueOf(pattern.resourceType().name()),
                        pattern.patternType() == PatternType.PREFIXED,
                        pattern.name()),
                entry.principal(),
                entry.host(),
                AclOperation.valueOf(entry.operation().name()),
                entry.permissionType() == AclPermissionType.ALLOW);
    }

    static CompletableFuture<Void> copy(Pass pass) {
        if (!pass.mirror().settings().copyAcls() || !pass.mode().applies()) {
            return AsyncTask.done();
        }
        SecurityImage here = pass.local().image().security();
        return pass.attempt(
                Difference.ACLS.toString(),
                "ACLs",
                pass.source().acls().thenCompose(bindings -> copy(pass, here, bindings)));
    }

    private static CompletableFuture<Void> copy(Pass pass, SecurityImage here, Collection<AclBinding> bindings) {
        Set<Acl> there = convertAll(bindings, pass.local().image().featureLevel(), pass.findings());
        Selection selection = Selection.of(pass.mirror().settings());
        NavigableSet<String> mirrored = new TreeSet<>();
        NavigableSet<String> promoted = new TreeSet<>();
        pass.local()
                .topics(pass.mirror())
                .forEach((name, topic) -> (topic.isMirrored() ? mirrored : promoted).add(name));
        NavigableSet<String> existing =
                new TreeSet<>(pass.local().image().topics().byName().keySet());
        // A DENY of a topic that does not exist yet still restricts a copied wildcard or prefix.
        Predicate<Acl> followed = acl -> covers(acl, mirrored)
                || isOfClients(acl.pattern(), selection)
                || (!covers(acl, existing)
                        && (!acl.allow()
                                || (acl.pattern().type() == Resource.Type.TOPIC
                                        && selection.topic(acl.pattern().name()))));
        List<Acl> wanted = new ArrayList<>();
        for (Acl acl : Sets.filter(there, each -> !here.acls().contains(each))) {
            // The source is often closed to the clients of a promoted topic, which must not affect them here.
            if (acl.pattern().type() == Resource.Type.CLUSTER
                    || (!acl.allow() && (covers(acl, promoted) || !followed.test(acl)))) {
                pass.findings()
                        .note(
                                describe(acl),
                                "it could lock out this cluster's users, and is not copied",
                                "add it with flotilla acls if it is needed");
            } else if (followed.test(acl)) {
                wanted.add(acl);
            }
        }
        List<Acl> revoked = here.copiedAcls().keySet().stream()
                .filter(acl -> here.copiedFrom(acl).equals(pass.mirror().sourceClusterId()))
                .filter(followed)
                .collect(Collectors.toCollection(ArrayList::new));
        revoked.stream().filter(there::contains).forEach(wanted::add);
        withholdUnrestricted(wanted, bindings, here, pass.findings());
        // With allow.everyone.if.no.acl.found, deleting a restricted ALLOW could open its resource to all users.
        revoked.removeAll(pass.local().authorizer().allowsWithoutAcls() ? there : Set.copyOf(wanted));
        wanted.removeIf(here.acls()::contains);
        revoked.stream()
                .filter(acl -> covers(acl, promoted))
                .forEach(acl -> pass.findings()
                        .note(
                                describe(acl),
                                "the source has revoked or restricted it, but it also covers a promoted topic",
                                "remove it with flotilla acls"));
        revoked.removeIf(acl -> covers(acl, promoted));
        // Restrictions go first, so that no step allows more than both the old and the new ACLs do.
        return write(pass, Iterables.filter(wanted, acl -> !acl.allow()), true)
                .thenCompose(done -> write(pass, Iterables.filter(revoked, Acl::allow), false))
                .thenCompose(done -> write(pass, Iterables.filter(wanted, Acl::allow), true))
                .thenCompose(done -> write(pass, Iterables.filter(revoked, acl -> !acl.allow()), false));
    }

    /** Removes each ALLOW that would grant more here, because a DENY that restricts it is not copied. */
    static void withholdUnrestricted(
            List<Acl> wanted, Iterable<AclBinding> source, SecurityImage here, Findings findings) {
        Set<Acl> copied = Set.copyOf(wanted);
        for (AclBinding deny : source) {
            if (deny.entry().permissionType() == AclPermissionType.ALLOW
                    || convertAll(List.of(deny), FeatureRange.CURRENT.max(), new Findings()).stream()
                            .anyMatch(acl -> copied.contains(acl) || here.acls().contains(acl))) {
                continue;
            }
            Predicate<Acl> restricted = acl -> acl.allow() && mayRestrict(deny, acl);
            String problem = "it is not copied without " + deny;
            for (Acl acl : Iterables.filter(wanted, restricted::test)) {
                findings.difference(Difference.ACLS.toString(), describe(acl), problem, "add both with flotilla acls");
            }
            wanted.removeIf(restricted);
        }
    }

    /** A principal that is not a user, such as a group, may include any user. */
    private static boolean mayRestrict(AclBinding deny, Acl allow) {
        String principal = deny.entry().principal();
        String name = deny.pattern().name();
        AclOperation denied = Enums.getIfPresent(
                        AclOperation.class, deny.entry().operation().name())
                .or(AclOperation.ALL);
        boolean coversAllowed = deny.pattern().patternType() == PatternType.PREFIXED
                ? allow.pattern().name().startsWith(name)
                : name.equals(ResourcePattern.WILDCARD);
        return deny.pattern()
                        .resourceType()
                        .name()
                        .equals(allow.pattern().type().name())
                && (denied == AclOperation.ALL || allow.operation().allows(denied))
                && (coversAllowed || allow.pattern().covers(name))
                && (principal.equals(allow.principal())
                        || principal.equals(Acl.ANY_USER)
                        || allow.principal().equals(Acl.ANY_USER)
                        || !principal.startsWith(Acl.USER));
    }

    /** Returns the ACLs that a cluster can store at this feature level, and notes the others. */
    public static Set<Acl> convertAll(Iterable<AclBinding> bindings, int level, Findings findings) {
        Set<Acl> acls = new TreeSet<>();
        for (AclBinding binding : bindings) {
            try {
                Acl acl = convert(binding);
                if (acl.hasHostRange() && level < FeatureRange.ACL_HOST_RANGES) {
                    throw new IllegalArgumentException(
                            "a range of hosts needs feature level " + FeatureRange.ACL_HOST_RANGES);
                }
                acls.add(acl);
            } catch (IllegalArgumentException e) {
                findings.note(
                        "ACL " + binding,
                        String.valueOf(e.getMessage()),
                        "it is not copied; add an equivalent with flotilla acls");
            }
        }
        return acls;
    }

    private static boolean covers(Acl acl, NavigableSet<String> topics) {
        String candidate = topics.ceiling(acl.pattern().name()); // the wildcard sorts before every topic name
        return acl.pattern().type() == Resource.Type.TOPIC
                && candidate != null
                && acl.pattern().covers(candidate);
    }

    private static boolean isOfClients(ResourcePattern pattern, Selection selection) {
        return pattern.type() == Resource.Type.TRANSACTIONAL_ID
                || (pattern.type() == Resource.Type.GROUP
                        && (pattern.prefixed()
                                || pattern.name().equals(ResourcePattern.WILDCARD)
                                || selection.group(pattern.name())));
    }

    public static String describe(Acl acl) {
        return "ACL " + (acl.allow() ? "ALLOW " : "DENY ") + acl.principal() + " " + acl.operation() + " on "
                + acl.pattern().type() + " " + acl.pattern().name();
    }

    private static CompletableFuture<Void> write(Pass pass, Iterable<Acl> acls, boolean create) {
        return AsyncTask.forEach(Iterables.partition(acls, ACLS_PER_CALL), some -> {
            var bindings = some.stream().map(SecurityMessages::toMessage).toList();
            var change =
                    SecurityOperation.newBuilder().setCopiedFrom(pass.mirror().sourceClusterId());
            var operation = AdministrativeOperation.newBuilder()
                    .setAlterSecurity(
                            create ? change.addAllCreateAcls(bindings) : change.addAllDeleteFilters(bindings));
            Message audited = create
                    ? CreateAclsRequest.newBuilder().addAllAcls(bindings).build()
                    : DeleteAclsRequest.newBuilder().addAllFilters(bindings).build();
            CallContext caller = pass.task().caller();
            return pass.task()
                    .call(pass.local()
                            .authorizer()
                            .audit()
                            .change(caller, audited, pass.local().administer(operation, caller)))
                    .thenAccept(result -> {});
        });
    }
}
