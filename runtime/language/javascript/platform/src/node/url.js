import url from "unenv/node/url";

// The package's functions neither normalize nor check the name.
const domainToASCII = (domain) => URL.parse(`http://${domain}`)?.hostname ?? "";
const domainToUnicode = (domain) => url.domainToUnicode(domainToASCII(domain));

export default { ...url, domainToASCII, domainToUnicode };
