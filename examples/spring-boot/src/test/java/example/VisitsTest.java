package example;

import static org.assertj.core.api.Assertions.assertThat;

import example.VisitsController.Visits;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.webtestclient.autoconfigure.AutoConfigureWebTestClient;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.reactive.server.WebTestClient;

@SpringBootTest(
    webEnvironment = WebEnvironment.RANDOM_PORT,
    properties = "server.address=localhost")
@AutoConfigureWebTestClient(timeout = "60s")
@RutileTest
class VisitsTest {
  @Autowired private WebTestClient web;

  @DynamicPropertySource
  static void useTestCluster(DynamicPropertyRegistry properties) {
    properties.add("rutile.pd", TestCluster.shared()::pdEndpoint);
  }

  @Test
  void countsEachPage() {
    visit("home");

    assertThat(visit("home")).isEqualTo(new Visits("home", 2));
    assertThat(visit("about")).isEqualTo(new Visits("about", 1));
  }

  @Test
  void countsSurviveACrash(TestCluster cluster) {
    visit("news");

    cluster.stores().get(0).restart();

    assertThat(visit("news").count()).isEqualTo(2);
  }

  private Visits visit(String page) {
    return web.post()
        .uri("/visits/{page}", page)
        .exchange()
        .expectStatus()
        .isOk()
        .expectBody(Visits.class)
        .returnResult()
        .getResponseBody();
  }
}
