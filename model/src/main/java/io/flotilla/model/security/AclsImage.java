package io.flotilla.model.security;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * All ACLs, indexed so that an authorization check takes time logarithmic in their number. Immutable.
 *
 * @param index by the key of the resource pattern, then by principal
 */
public record AclsImage(PSortedMap<String, PMap<String, PSet<Acl>>> index, int size) {
    public static final AclsImage EMPTY = new AclsImage(TreePMap.empty(), 0);

    private static final int KEY_TAG_CHARS = 2;

    private static String key(Resource.Type type, boolean prefixed, String name) {
        char tag = type == Resource.Type.TRANSACTIONAL_ID ? 'X' : type.name().charAt(0);
        return tag + (prefixed ? "P" : "L") + name;
    }

    private static String key(ResourcePattern pattern) {
        return key(pattern.type(), pattern.prefixed(), pattern.name());
    }

    public boolean contains(Acl acl) {
        return of(index.getOrDefault(key(acl.pattern()), TreePMap.empty()), acl.principal())
                .contains(acl);
    }

    /** The ACLs of one principal among those of one pattern. */
    public static PSet<Acl> of(PMap<String, PSet<Acl>> byPrincipal, String principal) {
        return byPrincipal.getOrDefault(principal, TreePSet.empty());
    }

    public AclsImage with(Acl acl, boolean present) {
        if (contains(acl) == present) {
            return this;
        }
        String key = key(acl.pattern());
        PMap<String, PSet<Acl>> principals = index.getOrDefault(key, TreePMap.empty());
        PSet<Acl> before = of(principals, acl.principal());
        PSet<Acl> after = present ? before.plus(acl) : before.minus(acl);
        principals = after.isEmpty() ? principals.minus(acl.principal()) : principals.plus(acl.principal(), after);
        return new AclsImage(
                principals.isEmpty() ? index.minus(key) : index.plus(key, principals), size + (present ? 1 : -1));
    }

    /** All ACLs, grouped by resource pattern and then by principal. */
    public Stream<Acl> stream() {
        return index.values().stream()
                .flatMap(principals -> principals.values().stream())
                .flatMap(PSet::stream);
    }

    /** For each pattern that covers the resource, its ACLs by principal. */
    public List<PMap<String, PSet<Acl>>> covering(Resource resource) {
        List<PMap<String, PSet<Acl>>> found = new ArrayList<>();
        for (String name : List.of(resource.name(), ResourcePattern.WILDCARD)) {
            Optional.ofNullable(index.get(key(resource.type(), false, name))).ifPresent(found::add);
        }
        // A prefix of the key sorts at or before it. Each step cuts the key to its common prefix with the floor entry.
        String key = key(resource.type(), true, resource.name());
        while (key.length() > KEY_TAG_CHARS) {
            var floor = index.floorEntry(key);
            if (floor == null) {
                break;
            }
            int shared = sharedChars(key, floor.getKey());
            if (shared == floor.getKey().length()) {
                found.add(floor.getValue());
                shared--;
            }
            key = key.substring(0, shared);
        }
        return found;
    }

    /** Whether some pattern covers the resource and not the other one. */
    public boolean coversOnly(Resource resource, Resource other) {
        List<PMap<String, PSet<Acl>>> others = covering(other);
        return !others.containsAll(covering(resource));
    }

    private static int sharedChars(String one, String other) {
        int shared = 0;
        while (shared < Math.min(one.length(), other.length()) && one.charAt(shared) == other.charAt(shared)) {
            shared++;
        }
        return shared;
    }
}
