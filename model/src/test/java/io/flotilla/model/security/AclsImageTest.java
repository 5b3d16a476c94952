package io.flotilla.model.security;

import static io.flotilla.model.security.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** An index lookup returns the same ACLs as a linear scan. */
class AclsImageTest {
    @Test
    void indexLookupFindsTheSameAclsAsALinearScan() {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        AclsImage image = AclsImage.EMPTY;
        Set<Acl> all = new HashSet<>();
        for (int step = 0; step < 2_000; step++) {
            Resource named = resource(random);
            var pattern = new ResourcePattern(named.type(), random.nextBoolean(), named.name());
            Acl acl = new Acl(pattern, "User:" + random.nextInt(2), "*", READ, true);
            boolean present = random.nextInt(3) == 0;
            image = image.with(acl, present);
            if (present) {
                all.add(acl);
            } else {
                all.remove(acl);
            }
            Resource resource = resource(random);

            assertThat(image.covering(resource).stream()
                            .flatMap(byPrincipal -> byPrincipal.values().stream())
                            .flatMap(Set::stream)
                            .collect(Collectors.toSet()))
                    .as("seed %d, %s", seed, resource)
                    .isEqualTo(all.stream()
                            .filter(each -> each.pattern().type() == resource.type())
                            .filter(each -> each.pattern().covers(resource.name()))
                            .collect(Collectors.toSet()));
        }
        assertThat(image.size()).as("seed %d", seed).isEqualTo(all.size());
    }

    @Test
    void eachResourceTypeHasItsOwnAcls() {
        AclsImage image = AclsImage.EMPTY;
        for (Resource.Type type : Resource.Type.values()) {
            var resource = new Resource(type, Resource.CLUSTER.name());
            assertThat(image.covering(resource)).as("%s", type).isEmpty();
            image = image.with(
                    new Acl(new ResourcePattern(type, false, resource.name()), "User:*", "*", READ, true), true);
        }
    }

    @Test
    void aPatternThatCoversBothResourcesDoesNotSetThemApart() {
        var orders = new ResourcePattern(Resource.Type.TOPIC, true, "orders");
        AclsImage image = AclsImage.EMPTY.with(new Acl(orders, "User:*", "*", READ, true), true);

        assertThat(image.coversOnly(Resource.topic("orders-eu"), Resource.topic("orders")))
                .isFalse();
        assertThat(image.coversOnly(Resource.topic("orders-eu"), Resource.topic("order")))
                .isTrue();
    }

    /** Few letters, so that names are often prefixes of each other. */
    private static Resource resource(Random random) {
        String name = random.ints(1 + random.nextInt(5), 0, 3)
                .mapToObj(letter -> "ab*".substring(letter, letter + 1))
                .collect(Collectors.joining());
        return random.nextBoolean() ? Resource.topic(name) : Resource.group(name);
    }
}
