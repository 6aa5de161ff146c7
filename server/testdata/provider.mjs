// An OpenID provider for people_test.go. Its argument is the console's callback, and it prints its own URL.
import { createServer } from "node:http";
import Provider from "oidc-provider";

const accounts = {
  1001: { name: "Ann Example", groups: ["support", "staff"] },
  1002: { name: "Bob Example", groups: ["support"] },
  // This account's id is a group's name, and its name and group are another person's id.
  support: { name: "1001", groups: ["1001"] },
};

const server = createServer().listen(0, "127.0.0.1", () => {
  const url = `http://127.0.0.1:${server.address().port}`;
  const provider = new Provider(url, {
    clients: [{ client_id: "edri", token_endpoint_auth_method: "none", redirect_uris: [process.argv[1]] }],
    claims: { openid: ["sub"], profile: ["name"], groups: ["groups"] },
    conformIdTokenClaims: false, // puts the claims of the requested scopes into the ID token
    findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, ...accounts[id] }) }),
  });
  server.on("request", provider.callback());
  process.stdout.write(`${url}\n`);
});
console.info = console.error;
process.stdin.on("end", () => process.exit()).resume();
