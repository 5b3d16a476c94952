package io.flotilla.cli.security;

import static io.flotilla.model.security.AclOperation.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The options select the same ACLs as they do in kafka-acls.sh. */
class AclOptionsTest {
    @Test
    void producerAndConsumerOptionsExpandToTheirOperations() {
        assertThat(parse("--producer --idempotent --consumer --topic t --group g --allow-principal User:a")
                        .toAdd())
                .map(acl -> acl.pattern().name() + " " + acl.operation())
                .containsExactlyInAnyOrder(
                        "t WRITE", "t DESCRIBE", "t CREATE", "t READ", "g READ", "kafka-cluster IDEMPOTENT_WRITE");
    }

    @Test
    void producerOptionAllowsWriteAndDescribeOnTheTransactionalId() {
        assertThat(parse("--producer --topic t --transactional-id x --allow-principal User:a")
                        .toAdd())
                .map(acl -> acl.pattern().name() + " " + acl.operation())
                .containsExactlyInAnyOrder("t WRITE", "t DESCRIBE", "t CREATE", "x WRITE", "x DESCRIBE");
    }

    @Test
    void operationNamesAreKafkasAndCaseInsensitive() {
        assertThat(parse("--cluster --deny-principal User:a --operation describeCONFIGS")
                        .toAdd())
                .map(Acl::operation)
                .containsExactly(AclOperation.DESCRIBE_CONFIGS);
    }

    @Test
    void theDefaultIsAllOperationsFromAllHosts() {
        assertThat(parse("--topic t --allow-principal User:a").toAdd())
                .containsExactly(
                        new Acl(new ResourcePattern(Resource.Type.TOPIC, false, "t"), "User:a", "*", ALL, true));
    }

    private static AclOptions parse(String arguments) {
        return CommandLine.populateCommand(new AclOptions(), arguments.split(" ", -1));
    }
}
