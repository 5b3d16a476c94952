package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.system.support.Scrape;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a principal learns of other principals' schemas. {@link AuthorizationRulesTest} has the rule of each call. */
@Tag("process")
class SchemaAclTest {
    @RegisterExtension
    static final SecureCluster CLUSTER = new SecureCluster();

    private static SchemaVersion salary;
    private static SchemaVersion address;
    private static SchemaVersion order;

    private final List<Acl> granted = new ArrayList<>();

    /** Orders reference addresses. The subject "salaries-archive" has the same schema as the orders. */
    @BeforeAll
    static void registerSchemas() throws Exception {
        CLUSTER.secrets().issueClient("alice", 1);
        salary = registerAsAdmin(request("salaries-value", "Salary", "int"));
        address = registerAsAdmin(request("addresses", "Address", "int"));
        order = registerAsAdmin(referencing("orders-value", "Order", "Address", "addresses"));
        registerAsAdmin(referencing("salaries-archive", "Order", "Address", "addresses"));
    }

    @AfterEach
    void revoke() {
        CLUSTER.revoke(granted);
    }

    @Test
    void describeReadsTheSubjectsOfATopicAndTheirReferences() {
        grant(AclOperation.DESCRIBE, "orders");

        assertThat(get("/subjects/orders-value/versions/1").body()).contains("Order");
        assertThat(get("/subjects/orders-key/versions").status()).isEqualTo(404);
        assertThat(get("/subjects/addresses/versions/1").body()).contains("Address");
        assertThat(get("/schemas/ids/" + address.getId()).body()).contains("Address");
        assertDenied(get("/subjects/addresses/versions"));
        assertDenied(get("/subjects/orders-archive/versions"));
        assertDenied(send("POST", "/subjects/orders-key/versions", "{'schema':'\\'int\\''}"));
    }

    @Test
    void listingsOmitOtherSubjects() {
        grant(AclOperation.DESCRIBE, "orders");

        for (String path : List.of(
                "/subjects?deleted=true",
                "/schemas",
                "/schemas/ids/" + order.getId() + "/subjects",
                "/schemas/ids/" + order.getId() + "/versions")) {
            assertThat(get(path).body()).as(path).contains("orders-value").doesNotContainIgnoringCase("salar");
        }
        try (Admin alice = alice()) {
            assertThat(alice.schemas().list("")).extracting(Subject::getName).containsExactly("orders-value");
            assertThat(alice.schemas()
                            .get(GetSchemaRequest.newBuilder()
                                    .setId(order.getId())
                                    .build())
                            .getVersionsList())
                    .extracting(SchemaVersion::getSubject)
                    .containsExactly("orders-value");
        }
    }

    @Test
    void lookUpsOfAnotherSchemaRevealNeitherItNorItsSubject() {
        grant(AclOperation.DESCRIBE, "orders");

        String byId = "/schemas/ids/" + salary.getId();
        for (String path : List.of(
                byId, byId + "/schema", byId + "/subjects", byId + "/versions", "/schemas/guids/" + salary.getGuid())) {
            Scrape.Response response = get(path);
            assertThat(response.status()).as(path).isIn(403, 404);
            assertThat(response.body()).as(path).doesNotContainIgnoringCase("salar");
        }
    }

    @Test
    void aDenialIsTheSameWhetherOrNotTheSubjectOrVersionExists() {
        Scrape.Response existing = get("/subjects/salaries-value/versions/1");

        assertDenied(existing);
        assertThat(get("/subjects/salaries-value/versions/2")).isEqualTo(existing);
        assertThat(get("/subjects/absentees-value/versions/1").body().replace("absentees", "salaries"))
                .isEqualTo(existing.body());
    }

    @Test
    void aReferenceNeedsDescribeOnItsSubject() {
        grant(AclOperation.WRITE, "mine");
        var request =
                referencing("mine-value", "Mine", "Salary", "salaries-value").build();
        String body =
                "{'schema':'\\'Salary\\'','references':[{'name':'Salary','subject':'salaries-value','version':1}]}";

        try (Admin alice = alice()) {
            assertThatThrownBy(() -> alice.schemas().register(request)).hasMessageContaining("AUTHORIZATION_FAILED");
            assertDenied(send("POST", "/subjects/mine-value/versions", body));
            assertDenied(send("POST", "/subjects/mine-value", body));
            assertDenied(send("POST", "/compatibility/subjects/mine-value/versions", body));

            grant(AclOperation.DESCRIBE, "salaries");
            assertThat(alice.schemas().register(request).getCreated()).isTrue();
        }
    }

    @Test
    void writeNeitherImportsNorDeletesNorConfigures() {
        grant(AclOperation.WRITE, "drafts");
        var imported = request("drafts-value", "Draft", "int")
                .setImported(SchemaImport.newBuilder().setId(5).setForce(true))
                .build();

        assertThat(send("POST", "/subjects/drafts-key/versions", "{'schema':'\\'int\\''}")
                        .status())
                .isEqualTo(200);
        assertDenied(send("DELETE", "/subjects/drafts-key", ""));
        assertDenied(send("PUT", "/config/drafts-key", "{'compatibility':'NONE'}"));
        assertDenied(send("PUT", "/mode/drafts-value", "{'mode':'IMPORT'}"));
        try (Admin alice = alice()) {
            assertThatThrownBy(() -> alice.schemas().register(imported)).hasMessageContaining("AUTHORIZATION_FAILED");

            grant(AclOperation.ALTER_CONFIGS, "drafts");
            assertThatThrownBy(() -> alice.schemas().register(imported))
                    .hasMessageContaining("CLUSTER_AUTHORIZATION_FAILED");

            grantClusterAlter();
            assertThat(alice.schemas().register(imported).getVersion().getId()).isEqualTo(5);
        }
        assertThat(send("DELETE", "/subjects/drafts-key", "").status()).isEqualTo(200);
    }

    @Test
    void refusedChangesDoNotNameOtherSubjects() {
        grant(AclOperation.ALL, "addresses");
        grantClusterAlter();
        var imported = request("addresses", "Other", "int")
                .setImported(SchemaImport.newBuilder().setId(salary.getId()).setForce(true))
                .build();

        Scrape.Response referenced = send("DELETE", "/subjects/addresses", "");
        assertThat(referenced.status()).isEqualTo(422);
        assertThat(referenced.body()).doesNotContain("orders", "salaries");
        try (Admin alice = alice()) {
            assertThatThrownBy(() -> alice.schemas().register(imported))
                    .hasMessageContaining("SCHEMA_CHANGE_NOT_PERMITTED")
                    .message()
                    .doesNotContainIgnoringCase("salar");
        }
    }

    @Test
    void theDefaultsNeedTheClustersAlterConfigs() {
        grant(AclOperation.ALL, "*");

        assertThat(get("/config").body()).contains("BACKWARD");
        assertDenied(send("PUT", "/config", "{'compatibility':'NONE'}"));
        assertDenied(send("PUT", "/mode", "{'mode':'READONLY'}"));
        assertDenied(send("DELETE", "/config", ""));
    }

    @Test
    void onlySuperUsersReadTheLog() {
        grant(AclOperation.ALL, "*");
        String records = "/v1/topics/" + InternalTopics.SCHEMAS + "/records";

        assertThat(get(records).status()).isEqualTo(403);
        assertThat(send("POST", records, "{'records':[{'value':'v'}]}").status())
                .isBetween(400, 403);
        assertThat(CLUSTER.as("admin").https(CLUSTER.http(), records, "").status())
                .isEqualTo(200);
    }

    @Test
    void aCachedSchemaNeitherDecodesNorEncodesWithoutDescribe() {
        String records = "/v1/topics/inbox/records";
        String json = "{'records':[{'value_json':{'x':7},'schema_id':" + salary.getId() + "}]}";
        CLUSTER.fill("inbox", "plain");
        assertThat(CLUSTER.as("admin")
                        .https(CLUSTER.http(), records, json.replace('\'', '"'))
                        .status())
                .isEqualTo(200);
        byte[] stored = ByteBuffer.allocate(6)
                .put((byte) 0)
                .putInt(salary.getId())
                .put((byte) 14)
                .array();
        grant(AclOperation.ALL, "inbox");

        assertThat(get(records + "?offset=1&decode=true&encoding=base64").body())
                .contains("decode_error", Base64.getEncoder().encodeToString(stored))
                .doesNotContain("value_json")
                .doesNotContainIgnoringCase("salar");
        Scrape.Response published = send("POST", records, json.replace("'x'", "'y'"));
        assertThat(published.status()).isIn(403, 404);
        assertThat(published.body()).doesNotContainIgnoringCase("salar");

        grant(AclOperation.DESCRIBE, "salaries");
        assertThat(get(records + "?offset=1&decode=true").body()).contains("\"value_json\":{\"x\":7}");
    }

    @Test
    void aTopicsAclsCoverItsRecordSubjects() {
        CLUSTER.fill("sales", "plain");
        grant(AclOperation.WRITE, "sales");
        grant(AclOperation.READ, "sales");
        String records = "/v1/topics/sales/records";

        try (Admin alice = alice()) {
            var paid = request("sales-shop.Paid", "shop.Paid", "int");
            int id = alice.schemas().register(paid.build()).getVersion().getId();
            assertThat(send("POST", records, "{'records':[{'value_json':{'x':7},'schema_id':" + id + "}]}")
                            .status())
                    .isEqualTo(200);
        }
        assertThat(get(records + "?offset=1&decode=true").body()).contains("\"value_json\":{\"x\":7}");
        assertThat(get("/subjects").body()).isEqualToIgnoringWhitespace("[\"sales-shop.Paid\"]");
        assertDenied(send("DELETE", "/subjects/sales-shop.Paid", ""));
    }

    @Test
    void aTopicsAclsCoverNoSubjectOfALongerName() {
        CLUSTER.fill("bills-EU", "plain");
        grant(AclOperation.ALL, "bills");
        granted.add(SecureCluster.acl("CN=bob", AclOperation.WRITE, Resource.topic("bills-US")));
        granted.add(new Acl(
                new ResourcePattern(Resource.Type.TOPIC, true, "bills-asia."),
                "User:CN=bob",
                "*",
                AclOperation.WRITE,
                true));
        CLUSTER.grant(granted);

        for (String subject : List.of(
                "bills-eu",
                "bills-eu-value",
                "bills-eu-shop.Paid",
                "bills-types.proto",
                "bills-EU",
                "bills-US",
                "bills-asia.Paid")) {
            int id = registerAsAdmin(request(subject, "Own" + subject.replaceAll("\\W", ""), "int"))
                    .getId();
            assertDenied(get("/subjects/" + subject + "/versions/1"));
            assertDenied(get("/schemas/ids/" + id));
            assertDenied(send("POST", "/subjects/" + subject + "/versions", "{'schema':'\\'int\\''}"));
        }
        assertThat(get("/subjects/bills-shop.Paid/versions").status()).isEqualTo(404);
    }

    @Test
    void aSubjectThatIsARecordsNameHasAclsOfItsOwn() {
        int id = registerAsAdmin(request("hr.Hired", "hr.Hired", "int")).getId();
        grant(AclOperation.ALL, "hr");
        assertDenied(get("/schemas/ids/" + id));

        grant(AclOperation.DESCRIBE, "hr.Hired");
        assertThat(get("/schemas/ids/" + id).body()).contains("Hired");
    }

    private void grantClusterAlter() {
        granted.add(SecureCluster.acl("CN=alice", AclOperation.ALTER, Resource.CLUSTER));
        CLUSTER.grant(granted);
    }

    private void grant(AclOperation operation, String topic) {
        granted.add(SecureCluster.acl("CN=alice", operation, Resource.topic(topic)));
        CLUSTER.grant(granted);
    }

    private static Admin alice() {
        return new Admin(CLUSTER.as("alice").config(CLUSTER.client()));
    }

    private static Scrape.Response get(String path) {
        return send("GET", path, "");
    }

    private static Scrape.Response send(String method, String path, String body) {
        return CLUSTER.as("alice").https(method, CLUSTER.http(), path, body.replace('\'', '"'));
    }

    private static void assertDenied(Scrape.Response response) {
        assertThat(response.status()).as(response.body()).isEqualTo(403);
        assertThat(response.body()).contains("\"error_code\":403");
    }

    private static SchemaVersion registerAsAdmin(RegisterSchemaRequest.Builder request) {
        return CLUSTER.admin().schemas().register(request.build()).getVersion();
    }

    private static RegisterSchemaRequest.Builder request(String subject, String name, String fieldType) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
        String text = "{'type':'record','name':'%s','fields':[{'name':'x','type':'%s'}]}".formatted(name, fieldType);
        request.getSchemaBuilder().setText(text.replace('\'', '"'));
        return request;
    }

    private static RegisterSchemaRequest.Builder referencing(String subject, String name, String type, String from) {
        var request = request(subject, name, type);
        request.getSchemaBuilder()
                .addReferencesBuilder()
                .setName(type)
                .setSubject(from)
                .setVersion(1);
        return request;
    }
}
