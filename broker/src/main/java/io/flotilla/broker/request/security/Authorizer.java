package io.flotilla.broker.request.security;

import com.google.common.base.Ascii;
import io.flotilla.broker.coordinator.kv.KvAuthorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.AclsImage;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.time.SystemClock;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Evaluates ACLs as Kafka's StandardAuthorizer does. The classes of {@code request.api} call it for every request.
 * Thread-safe.
 */
public final class Authorizer implements KvAuthorizer {
    /** Allows everything, and audits nothing. */
    public static final Authorizer DISABLED = new Authorizer(
            new Settings(false, Set.of(), false), Optional::empty, new AuditLog(line -> {}, new SystemClock()));

    /** The error until this node's metadata has caught up: stale metadata could lack a user or hold a revoked ACL. */
    static final FlotillaError NOT_READY = FlotillaError.notApplied(
                    ErrorCode.LEADER_NOT_AVAILABLE, "this node has not loaded the cluster's users and ACLs yet; retry")
            .withRetryAfterMs(200);

    private static final int NAME_CHARS_MAX = 255;

    /** Appended to an ACL's prefix to form a name that no more specific ACL matches. */
    private static final String ANY_SUFFIX = "\0";

    private final Source source;
    private final Supplier<Optional<MetadataImage>> metadata;
    private final AuditLog audit;

    /** @param allowsWithoutAcls whether everyone may use a resource that no ACL covers */
    public record Settings(boolean enabled, Set<String> superUsers, boolean allowsWithoutAcls) {}

    /** Where the settings come from. Thread-safe; never blocks. */
    public interface Source {
        /** The settings in force; the same instance until they change. */
        Settings current();

        /** The settings that this node would use with other metadata. */
        default Settings at(MetadataImage image) {
            return current();
        }

        /** What is wrong with a value of a security key, beyond what the controller checks. */
        default Optional<String> defect(BrokerConfigKey key, String value) {
            return Optional.empty();
        }
    }

    /** What decides a principal's requests. Cached results stay valid while {@link #isSameAs} holds. */
    public record Version(Settings settings, AclsImage acls) {
        @SuppressWarnings("ReferenceEquality") // images share what has not changed
        public boolean isSameAs(Version other) {
            return settings == other.settings && acls == other.acls;
        }
    }

    /** With settings that never change. */
    public Authorizer(Settings settings, Supplier<Optional<MetadataImage>> metadata, AuditLog audit) {
        this(() -> settings, metadata, audit);
    }

    /** @param metadata empty until this node has caught up with the metadata as of its start */
    public Authorizer(Source source, Supplier<Optional<MetadataImage>> metadata, AuditLog audit) {
        this.source = source;
        this.metadata = metadata;
        this.audit = audit;
    }

    /** Decides as this node would with other metadata. */
    public Authorizer at(MetadataImage image) {
        return new Authorizer(source.at(image), () -> Optional.of(image), audit);
    }

    public Optional<String> defect(BrokerConfigKey key, String value) {
        return source.defect(key, value);
    }

    /** The principal of a {@link CallContext} as ACLs name it. */
    public static String principal(String principal) {
        return principal.equals(CallContext.ANONYMOUS) ? Acl.USER + "ANONYMOUS" : principal;
    }

    public boolean isEnabled() {
        return source.current().enabled();
    }

    public boolean allowsWithoutAcls() {
        return source.current().allowsWithoutAcls();
    }

    public AuditLog audit() {
        return audit;
    }

    @Override
    public boolean isUnrestricted(String principal) {
        Settings settings = source.current();
        return !settings.enabled()
                || principal.equals(CallContext.INTERNAL)
                || settings.superUsers().contains(principal(principal));
    }

    @Override
    public void requireReady(String principal) {
        if (!isUnrestricted(principal) && metadata.get().isEmpty()) {
            throw NOT_READY.exception();
        }
    }

    public Version versionFor(String principal) {
        return new Version(
                source.current(),
                isUnrestricted(principal)
                        ? AclsImage.EMPTY
                        : metadata.get().map(image -> image.security().acls()).orElse(AclsImage.EMPTY));
    }

    @Override
    public boolean allows(CallContext caller, AclOperation operation, Resource resource) {
        return isUnrestricted(caller.principal())
                || metadata.get()
                        .filter(image -> !isForSuperUsers(image, operation, resource))
                        .filter(image -> decide(image.security().acls(), caller, operation, resource))
                        .isPresent();
    }

    /** The log of the key-value store, for example, holds every key, whatever the ACLs of keys say. */
    private static boolean isForSuperUsers(MetadataImage image, AclOperation operation, Resource resource) {
        return operation == AclOperation.READ
                && resource.type() == Resource.Type.TOPIC
                && InternalTopic.named(resource.name(), image.featureLevel())
                        .filter(InternalTopic::superUsersOnly)
                        .isPresent();
    }

    public boolean mayDescribeTopic(CallContext caller, String topic) {
        return allows(caller, AclOperation.DESCRIBE, Resource.topic(topic));
    }

    /** Which subjects of the schema registry the caller may describe. Throws if this broker has no ACLs yet. */
    public Predicate<String> subjectsOf(CallContext caller) {
        requireReady(caller.principal());
        return subject -> allows(caller, AclOperation.DESCRIBE, subject(subject));
    }

    /**
     * The topic whose ACLs apply to a subject. TOPIC-RECORD has those of TOPIC, unless an ACL covers the subject's name
     * and not TOPIC: that ACL may belong to another team, whose topics begin with the same word.
     */
    public Resource subject(String name) {
        Resource own = Resource.subject(name);
        return metadata.get()
                .flatMap(image -> SubjectNameStrategy.topicOfRecord(name, image)
                        .map(Resource::topic)
                        .filter(topic -> !image.security().acls().coversOnly(own, topic)))
                .orElse(own);
    }

    private boolean decide(AclsImage acls, CallContext caller, AclOperation operation, Resource resource) {
        var patterns = acls.covering(resource);
        boolean allowed = patterns.isEmpty() && allowsWithoutAcls();
        for (var byPrincipal : patterns) {
            for (String principal : List.of(principal(caller.principal()), Acl.ANY_USER)) {
                for (Acl acl : AclsImage.of(byPrincipal, principal)) {
                    if (!acl.allow() && acl.operation().denies(operation) && coversHost(acl, caller)) {
                        return false;
                    }
                    allowed |= acl.allow() && acl.operation().allows(operation) && coversHost(acl, caller);
                }
            }
        }
        return allowed;
    }

    /** A forwarded publish merges clients, so it has no host; the forwarding broker has already checked each one. */
    private static boolean coversHost(Acl acl, CallContext caller) {
        return acl.coversHost(caller.host()) || (acl.allow() && caller.host().isEmpty());
    }

    @Override
    public Optional<FlotillaError> check(CallContext caller, AclOperation operation, Resource resource) {
        return allows(caller, operation, resource)
                ? Optional.empty()
                : Optional.of(deny(caller, operation, resource, resource.name()));
    }

    /** As {@link #check}, for a topic that a request names by its name, its id, or both. */
    public Optional<FlotillaError> checkTopic(
            CallContext caller, AclOperation operation, String name, Optional<TopicId> id) {
        if (id.isEmpty() || isUnrestricted(caller.principal())) {
            return check(caller, operation, Resource.topic(name));
        }
        Optional<Resource> topic = topicName(id.get()).map(Resource::topic);
        if (topic.isEmpty()) {
            return Optional.of(
                    metadata.get().isEmpty()
                            ? NOT_READY
                            : FlotillaError.notApplied(
                                    ErrorCode.UNKNOWN_TOPIC_ID, "there is no topic with id " + id.get()));
        }
        if (!allows(caller, operation, topic.get())) {
            return Optional.of(deny(
                    caller, operation, topic.get(), name.isEmpty() ? id.get().toString() : name));
        }
        return name.isEmpty() || name.equals(topic.get().name())
                ? Optional.empty()
                : check(caller, operation, Resource.topic(name));
    }

    private Optional<String> topicName(TopicId id) {
        return metadata.get().flatMap(image -> image.topics().withId(id)).map(TopicImage::name);
    }

    /** KIP-679: a producer id needs WRITE on some topic, or IDEMPOTENT_WRITE on the cluster. */
    public Optional<FlotillaError> checkProducer(CallContext caller) {
        return allowsAny(caller, AclOperation.WRITE, Resource.Type.TOPIC)
                ? Optional.empty()
                : check(caller, AclOperation.IDEMPOTENT_WRITE, Resource.CLUSTER);
    }

    @Override
    public boolean allowsAny(CallContext caller, AclOperation operation, Resource.Type type) {
        List<String> principals = List.of(principal(caller.principal()), Acl.ANY_USER);
        return allows(caller, operation, new Resource(type, ANY_SUFFIX))
                || metadata.get().stream()
                        .flatMap(image -> image.security().acls().stream())
                        .filter(acl -> acl.pattern().type() == type && principals.contains(acl.principal()))
                        .anyMatch(acl -> allows(caller, operation, exampleOf(acl.pattern())));
    }

    /** Whether the operation is allowed on every resource of a type, whatever its name. Visits every ACL. */
    public boolean allowsAll(CallContext caller, AclOperation operation, Resource.Type type) {
        // Only an ACL can make a name differ from one that no ACL names.
        return allows(caller, operation, new Resource(type, ANY_SUFFIX))
                && versionFor(caller.principal()).acls().stream()
                        .filter(acl -> acl.pattern().type() == type && (!acl.allow() || allowsWithoutAcls()))
                        .allMatch(acl -> allows(caller, operation, exampleOf(acl.pattern())));
    }

    private static Resource exampleOf(ResourcePattern pattern) {
        return new Resource(pattern.type(), pattern.name() + (pattern.prefixed() ? ANY_SUFFIX : ""));
    }

    /** As {@link #check}, but throws a FlotillaException. */
    public void require(CallContext caller, AclOperation operation, Resource resource) {
        Optional<FlotillaError> error = check(caller, operation, resource);
        if (error.isPresent()) {
            throw error.get().exception();
        }
    }

    /** The action's own future, or a failed one if the operation is not allowed. */
    public <T> CompletableFuture<T> ifAllowed(
            CallContext caller,
            AclOperation operation,
            Resource resource,
            Supplier<? extends CompletionStage<T>> action) {
        Optional<FlotillaError> error = check(caller, operation, resource);
        return error.isPresent()
                ? CompletableFuture.failedFuture(error.get().exception())
                : action.get().toCompletableFuture();
    }

    /** @param shownName must not reveal the name of a topic that the caller knows only by its id */
    private FlotillaError deny(CallContext caller, AclOperation operation, Resource resource, String shownName) {
        if (metadata.get().isEmpty()) {
            return NOT_READY;
        }
        audit.denied(caller, operation, resource);
        ErrorCode code = switch (resource.type()) {
            case TOPIC -> ErrorCode.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> ErrorCode.GROUP_AUTHORIZATION_FAILED;
            case TRANSACTIONAL_ID -> ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case KEY -> ErrorCode.KEY_AUTHORIZATION_FAILED;
            case CLUSTER, DELEGATION_TOKEN, USER -> ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
        };
        return FlotillaError.notApplied(
                code,
                principal(caller.principal()) + " is not allowed " + operation + " on "
                        + resource.type().name().toLowerCase(Locale.ROOT) + " '"
                        + Ascii.truncate(shownName, NAME_CHARS_MAX, "...")
                        + "'; an administrator can allow it with flotilla acls --add");
    }
}
