package io.flotilla.mirror.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.mirror.compare.Findings;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterCheckTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            authorizer.class.name                     | org.apache.ranger.Authorizer                 | plug-ins
            metric.reporters                          | org.apache.kafka.JmxReporter, com.a.Reporter | plug-ins
            listener.name.a.principal.builder.class   | com.a.Builder                                | plug-ins
            listener.name.a.sasl.enabled.mechanisms   | SCRAM-SHA-512,PLAIN                          | JAAS
            transaction.two.phase.commit.enable       | true                                         | two-phase
            remote.log.storage.system.enable          | true                                         | tiered
            super.users                               | User:CN=a,O=b                                | not copied
            """)
    void aBrokerConfigThatNeedsActionIsReportedOnce(String key, String value, String problem) {
        assertThat(check(key, value))
                .singleElement()
                .satisfies(finding -> assertThat(finding.getProblem()).contains(problem));
    }

    @ParameterizedTest
    @CsvSource({
        "authorizer.class.name,kafka.security.authorizer.AclAuthorizer",
        "authorizer.class.name,",
        "super.users,User:same",
        "group.consumer.assignors,uniform",
        "sasl.enabled.mechanisms,SCRAM-SHA-256",
        "remote.log.storage.system.enable,false"
    })
    void aSupportedBrokerConfigIsNotReported(String key, String value) {
        assertThat(check(key, value)).isEmpty();
    }

    private static List<MirrorFinding> check(String key, String value) {
        var findings = new Findings();
        ClusterCheck.checkConfig(new ConfigEntry(key, value), Map.of("super.users", "User:same"), findings);
        return findings.list();
    }
}
