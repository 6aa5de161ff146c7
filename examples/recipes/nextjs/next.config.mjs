export default { serverExternalPackages: ["edri"] };
